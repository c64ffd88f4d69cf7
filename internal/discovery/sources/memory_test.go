package sources

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

const (
	maxMegabytes = 400 // docs/limits.md states it
	tooMany      = "too many entries"
	full         = discovery.MaxBytes - 1000 // bytes of a list that is just below the limit
	most         = discovery.MaxRecords - 1
)

// A text is made only when its row runs.
type text func() string

// fill returns a text of about size bytes, in which the middle part repeats.
func fill(size int, head, middle, tail string) text {
	return func() string { return head + strings.Repeat(middle, size/len(middle)) + tail }
}

// numbered returns a text whose middle part is a format for the numbers below n.
func numbered(n int, head, format, tail string) text {
	return func() string {
		b := []byte(head)
		for i := range n {
			b = fmt.Appendf(b, format, i)
		}
		return string(b) + tail
	}
}

func word(size int) string { return strings.Repeat("a", size) }

type awkwardList struct {
	name  string
	serve func(*testing.T) discoverconf.Source
	want  string // in the outcome
}

func awkwardLists() []awkwardList {
	const (
		sliceList = `{"kind":"EndpointSliceList","items":[`
		instance  = `{"address":"192.0.2.1","port":1,`
	)

	unprintable := strings.Repeat("\U000e0001", 64) // %q writes ten bytes for each
	return []awkwardList{
		{"file: millions of targets", file("json", fill(full, `[{"targets":[`, `"",`, `""]}]`)), tooMany},
		{"file: millions of groups", file("json", fill(full, `[`, `{},`, `{}]`)), tooMany},
		{"file: deep nesting", file("json", fill(full, `[{"labels":`, `{"":`, ``)), "levels of JSON"},
		{"file: long bad targets", file("json", fill(full, `[{"targets":[`, `"`+strings.Repeat("\xff", 1<<20)+`",`, `""]}]`)), "0 servers, 32 skipped"},
		{"file: millions of labels", file("json", numbered(2e6, `[{"labels":{`, `"%d":"",`, `"":""}}]`)), tooMany},
		{"YAML: millions of targets", file("yml", fill(4<<20-100, "- targets: [", "a,", "a]")), tooMany},
		{"YAML: the most nodes", file("yml", fill(4*149_000, "[", "{a},", "{a}]")), "expected a list of groups"},
		{"YAML: deep nesting", file("yml", fill(290_000, "", "[", "")), "max depth"},
		{"YAML: aliases of aliases", file("yml", fill(4000, "- &g {targets: [&a a"+strings.Repeat(",*a", 50_000)+"]}\n", "- *g\n", "")), "aliases"},
		{"YAML: aliases of a long key", file("yml", fill(10_000, "- targets: [&a "+word(1<<20)+"]\n", "- *a : 1\n", "")), "aliases"},
		{"YAML: aliases of binary data", file("yml", fill(3000, "- targets: [&a !!binary "+word(1<<20), ",*a", "]")), "aliases"},
		{"YAML: aliases of many keys", file("yml", numbered(999, "- labels: &a {", "k%d: v,", "}\n"+strings.Repeat("- {labels: *a}\n", 2000))), "aliases"},
		{"YAML: UTF-16 behind the mark of UTF-8", file("yml", fill(2, "\xef\xbb\xbf\xff\xfe", "[\x00", "]\x00")), "UTF-8"},
		{"YAML: a long tag prefix", file("yml", fill(7000, "%TAG !e! "+word(1<<20)+"\n---\n- targets: [", "!e!a a,", "a]")), "%TAG"},

		{"URL: an endless answer", endless, "more than 32 MiB"},
		{"URL: a huge string", url(fill(full, `[{"`, "a", `":1}]`)), "strings of at most"},
		{"URL: the most bad targets", url(numbered(most, `[{"targets":[`, `"`+strings.Repeat("\x7f", 320)+`%d",`, `""]}]`)), "0 servers, 100000 skipped"},

		{"Consul: millions of instances", consulWith(fill(full, `[`, `{},`, `{}]`)), tooMany},
		{"Consul: the most bad instances", consulWith(numbered(most, `[`, `{"Node":{"Node":"%d","Address":"`+unprintable+`"}},`, `{}]`)), "0 servers, 100000 skipped"},

		{"Kubernetes: millions of endpoints", kubernetesWith(fill(full, sliceList+`{"endpoints":[`, `{},`, `{}]}]}`), ""), tooMany},
		{"Kubernetes: the most bad endpoints", kubernetesWith(numbered(most-1, sliceList+`{"metadata":{"name":"`+unprintable+`"},"endpoints":[`,
			`{"addresses":["`+unprintable+`%d"]},`, `{}]}]}`), ""), "0 servers, 99999 skipped"},
		{"Kubernetes: endless large events", kubernetesWith(fill(0, sliceList, " ", "]}"),
			`{"type":"ADDED","object":{"metadata":{"name":"%d"},"endpoints":[{"addresses":["192.0.2.1"],"targetRef":{"name":"`+word(2<<20-10)+`"}}]}}`+"\n"), tooMany},

		{"DNS: thousands of targets with thousands of addresses", dnsWith(1500, 4000), tooMany},

		{"ZooKeeper: millions of children", zooKeeper{children: full / 4}.serve, tooMany},
		{"ZooKeeper: the most children", zooKeeper{children: most, name: fill(320, "%d", "\x7f", "")}.serve, "0 servers, 99999 skipped"},
		{"ZooKeeper: millions of parameters", zooKeeper{children: 1, name: numbered(3_500_000, "dubbo://192.0.2.1:1/%d?", "&%d", "")}.serve, "1 skipped"},
		{"ZooKeeper: many large nodes", zooKeeper{children: 450, data: fill(1e6, instance+`"name":"`, "a", `"}`)}.serve, "1 servers"},
		{"ZooKeeper: huge nodes", zooKeeper{children: 64, data: fill(full, instance+`"payload":{"metadata":{"dubbo.endpoints":"[`, "{},", `{}]"}}}`)}.serve, "a node has more"},
		{"ZooKeeper: a wrong number of children", zooKeeper{raw: frame(1, 0, 0, 0, 1<<31-1)}.serve, tooMany},
		{"ZooKeeper: a wrong length of data", zooKeeper{children: 1, raw: frame(2, 0, 0, 0, 1<<31-1)}.serve, "protocol"},
		{"ZooKeeper: too long a message", zooKeeper{raw: ints(1 << 30)}.serve, "more than 32 MiB"},
		{"ZooKeeper: too short a message", zooKeeper{raw: frame(1)}.serve, "protocol"},
		{"ZooKeeper: only a header", zooKeeper{raw: frame(1, 0, 0, 0)}.serve, "protocol"},
		{"ZooKeeper: endless events", zooKeeper{event: word(1 << 20)}.serve, "too many changes"},
	}
}

// TestSlowMemory reads each list in a process of its own, and measures that process's peak.
func TestSlowMemory(t *testing.T) {
	tier.Slow(t)

	if source := os.Getenv("DROVER_TEST_SOURCE"); source != "" {
		readAndExit(t, source)
	}

	for _, row := range awkwardLists() {
		t.Run(row.name, func(t *testing.T) {
			source, err := json.Marshal(row.serve(t))
			must.NoError(t, err)
			child := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^TestSlowMemory$", "-test.timeout=2m")
			child.Env = []string{"DROVER_TEST_SOURCE=" + string(source)} // without GOGC or GOMEMLIMIT

			output, err := child.CombinedOutput()
			found := regexp.MustCompile(`(?s)^(.*?)\n.*VmHWM:\s*(\d+) kB`).FindStringSubmatch(string(output))
			if err != nil || found == nil {
				t.Fatalf("%v:\n%.300s", err, output)
			}

			kB, _ := strconv.Atoi(found[2]) // digits only
			megabytes := kB * 1024 / 1e6
			t.Logf("%d MB, %v of CPU", megabytes, child.ProcessState.UserTime()+child.ProcessState.SystemTime())
			if megabytes > maxMegabytes || !strings.Contains(found[1], row.want) {
				t.Errorf("want %q within %d MB, got %q with %d MB", row.want, maxMegabytes, found[1], megabytes)
			}
		})
	}
}

// readAndExit prints the source's first listing, or the failure of a watch, and then the process's status.
func readAndExit(t *testing.T, settings string) {
	must.NoError(t, syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: 1 << 30, Max: 1 << 30})) // a fault must not take the machine's memory
	var source discoverconf.Source
	must.NoError(t, json.Unmarshal([]byte(settings), &source))

	for l := range Open(&source).Watch(t.Context(), "") {
		if source.Kubernetes != nil && !l.Stale && len(l.Skipped) == 0 {
			continue
		}

		status, err := os.ReadFile("/proc/self/status")
		must.NoError(t, err)
		fmt.Printf("%d servers, %d skipped: %.300v\n%s", len(l.Servers), len(l.Skipped), l.Err, status)
		os.Exit(0)
	}
}
