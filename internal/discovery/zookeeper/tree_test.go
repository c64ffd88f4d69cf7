package zookeeper

import (
	"fmt"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery/discoverytest"
)

const urls, instances = "/dubbo/Greeter/providers", "/services/app"

var now = time.UnixMilli(1_000_000_000)

// A fake has nodes by their paths. A folder exists while it has a child.
type fake struct {
	nodes    map[string]string
	requests atomic.Int32
}

func (f *fake) ChildrenW(folder string) (names []string, _ *zk.Stat, _ <-chan zk.Event, err error) {
	f.requests.Add(1)
	for node := range f.nodes {
		if path.Dir(node) == folder {
			names = append(names, path.Base(node))
		}
	}

	if names == nil {
		err = zk.ErrNoNode
	}

	return names, nil, nil, err
}

func (f *fake) ExistsW(string) (bool, *zk.Stat, <-chan zk.Event, error) { return false, nil, nil, nil }

func (f *fake) GetW(node string) ([]byte, *zk.Stat, <-chan zk.Event, error) {
	f.requests.Add(1)
	err := map[string]error{"secret": zk.ErrNoAuth, "gone": zk.ErrNoNode, "cut": zk.ErrConnectionClosed}[f.nodes[node]]
	return []byte(f.nodes[node]), nil, nil, err
}

// newFake makes a node of each record: a URL, or else the data of an instance.
func newFake(records ...string) *fake {
	f := &fake{nodes: map[string]string{}}
	for i, record := range records {
		if strings.Contains(record, "://") {
			f.nodes[urls+"/"+url.QueryEscape(record)] = ""
		} else {
			f.nodes[fmt.Sprint(instances, "/", i)] = record
		}
	}

	return f
}

func at(n int, query string) string { return fmt.Sprintf("dubbo://192.0.2.%d:1/Greeter?%s", n, query) }

func instance(n int, metadata string) string {
	return fmt.Sprintf(`{"name":"app","address":"192.0.2.%d","port":1,"payload":{"metadata":{%s}}}`, n, metadata)
}

func treeOf(group, version string) *tree {
	return newTree(&discoverconf.ZooKeeperSource{Root: "/dubbo", Interface: "Greeter", Application: "app", Protocol: "dubbo", Group: group, Version: version})
}

func text(t *tree, f *fake, fired ...string) string {
	if err := t.read(f, fired); err != nil {
		return "failed: " + err.Error()
	}
	l, _ := t.listing(now)
	return strings.ReplaceAll(discoverytest.Text(l), "192.0.2.", "")
}

func TestListing(t *testing.T) {
	const tri, dubbo = `{\"port\":5,\"protocol\":\"tri\"}`, `{\"port\":6,\"protocol\":\"dubbo\"}`
	kinds := []string{at(1, "version=0.0.0&group="), at(2, "group=a&version=2"), at(3, "default.group=a"), "tri://192.0.2.4:1/Greeter"}
	for _, row := range []struct {
		name, group, version string
		records              []string
		want                 string
	}{
		{"no group and no version", "", "", kinds, "1:1=100"},
		{"a group", "a", "0.0.0", kinds, "3:1=100"},
		{"several groups", "b,a", "*", kinds, "2:1=100 3:1=100"},
		{"any version", "a", "*", kinds, "2:1=100 3:1=100"},
		{"none matches", "b", "", kinds[1:2], `error: no provider in ZooKeeper: ` + urls + ` has only others, such as protocol "dubbo", group "a", version "2"; ` + instances + ` does not exist`},
		{"weights", "", "", []string{at(1, "weight=7"), at(2, "weight=-1"), at(3, "weight=0&timestamp=999999999")}, "1:1=7 2:1=0 3:1=0"},
		{"dubbo-go", "", "", []string{at(1, "release=dubbo-golang-3.3.1&weight=0&warmup=1m0s"), at(2, "release=dubbo-golang-3.3.1&weight=7"), at(3, "release=dubbo-golang-3.3.1&weight=0&disabled=true"), at(4, "release=3.3.1&weight=0")}, "1:1=100 2:1=7 3:1=0 4:1=0"},
		{"warm-up", "", "", []string{at(1, "timestamp=999700000"), at(2, "timestamp=999999999"), at(3, "timestamp=999400000"), at(4, "timestamp=999999000&warmup=4000&weight=8"), at(5, "timestamp=9000000000000000000"), at(6, "timestamp=1000000001&warmup=0")}, "1:1=50 2:1=1 3:1=100 4:1=2 5:1=1 6:1=100"},
		{"disabled wins over enabled", "", "", []string{at(1, "disabled=true&enabled=true"), at(2, "disabled=false&enabled=false"), at(3, "enabled=false")}, "1:1=0 2:1=100 3:1=0"},
		{"a restarted provider", "", "", []string{at(1, "timestamp=1&weight=5"), at(1, "timestamp=3&weight=6"), at(1, "timestamp=2&weight=7")}, "1:1=6"},
		{"IPv6", "", "", []string{"dubbo://[2001:db8::1]:1/G", "dubbo://2001:db8::2%3:1/G?a=%zz b;c"}, "[2001:db8::1]:1=100 [2001:db8::2]:1=100"},
		{"bad URLs", "", "", []string{at(1, ""), at(2, "weight=x"), "dubbo://ann:secret@web:1/G?token=secret", "dubbo://web/G"}, `1:1=100; skipped ` + urls + `: "2:1": weight: expected a number up to 2147483647, not "x"; skipped ` + urls + `: "web": expected HOST:PORT; skipped ` + urls + `: "web:1": expected an IP address and a port, not "web" and 1`},
		{"the protocol's port", "", "", []string{instance(1, `"dubbo.endpoints":"[`+tri+","+dubbo+`]"`), instance(2, `"dubbo.endpoints":"[`+tri+`]"`), instance(3, "")}, "1:6=100 3:1=100"},
		{"an instance's metadata", "", "", []string{instance(1, `"timestamp":"999700000"`), instance(2, `"weight":"3"`), `{"address":"192.0.2.3","port":1,"enabled":false}`}, "1:1=50 2:1=3 3:1=0"},
		{"the URL wins", "", "", []string{at(1, "weight=5"), instance(1, `"timestamp":"5"`), at(2, "group=a"), instance(2, ""), instance(3, "")}, "1:1=5 3:1=100"},
		{"bad instances", "", "", []string{instance(1, ""), "", "secret", "gone", instance(2, `"dubbo.endpoints":"["`)}, `1:1=100; skipped ` + instances + `: "1": expected an instance in JSON; skipped ` + instances + `: "2": no right to read it: check user and password_file; skipped ` + instances + `: "4": expected a list of ports in dubbo.endpoints`},
		{"no half list", "", "", []string{instance(1, ""), "cut"}, "failed: read the children of " + instances + " in ZooKeeper: " + errLost.Error()},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := text(treeOf(row.group, row.version), newFake(row.records...)); got != row.want {
				t.Errorf("want %s\n got %s", row.want, got)
			}
		})
	}
}

func TestSkippedBeyondThoseShown(t *testing.T) {
	var records, want []string
	for i := 10; i < 40; i++ {
		records = append(records, fmt.Sprint("dubbo://web", i))
		want = append(want, fmt.Sprintf(`skipped %s: "web%d": expected HOST:PORT`, urls, i))
	}

	if want, got := strings.Join(want[:10], "; ")+strings.Repeat("; skipped ", 20), text(treeOf("", ""), newFake(records...)); got != want {
		t.Errorf("want %s\n got %s", want, got)
	}
}

func TestRootMovesBothLayouts(t *testing.T) {
	tree := newTree(&discoverconf.ZooKeeperSource{Root: "/prod", Interface: "Greeter", Application: "app", Protocol: "dubbo"})
	f := &fake{nodes: map[string]string{
		"/prod/Greeter/providers/" + url.QueryEscape(at(1, "")): "", "/prod/app/0": instance(2, ""), instances + "/0": instance(3, ""),
	}}
	if got, want := text(tree, f), "1:1=100 2:1=100"; got != want {
		t.Errorf("want %s, got %s", want, got)
	}
}

func TestOnlyChangesAreRead(t *testing.T) {
	tree := treeOf("", "")
	f := newFake(instance(1, ""), instance(2, ""), at(3, ""))
	step := func(want string, requests int32, fired ...string) {
		t.Helper()
		f.requests.Store(0)
		if got := text(tree, f, fired...); got != want || f.requests.Load() != requests {
			t.Errorf("want %s by %d requests, got %s by %d", want, requests, got, f.requests.Load())
		}
	}

	step("1:1=100 2:1=100 3:1=100", 4)
	f.nodes[instances+"/1"] = instance(2, `"disabled":"true"`)
	step("1:1=100 2:1=0 3:1=100", 1, instances+"/1")
	delete(f.nodes, instances+"/0")
	f.nodes[instances+"/9"] = instance(9, "")
	step("2:1=0 3:1=100 9:1=100", 2, instances+"/0", instances)
}

func FuzzRecord(f *testing.F) {
	f.Add(at(1, "weight=7&timestamp=5"))
	f.Add(instance(1, `"dubbo.endpoints":"[{\"port\":5}]"`))

	f.Fuzz(func(t *testing.T, record string) {
		byURL, _ := parseURL(record)
		byData, _ := parseInstance("", []byte(record), "dubbo")
		for _, p := range []provider{byURL, byData} {
			if weight := p.weightAt(now); weight < 0 || weight > p.weight {
				t.Errorf("%+v has weight %d", p, weight)
			}
		}
	})
}
