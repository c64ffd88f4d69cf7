package prometheus

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/discoverytest"
	"github.com/drover-lvs/drover/test/must"
)

const wrongGroup = "; skipped group 1: expected a list of targets, and perhaps labels"

const repeatedKey = "failed: group 1: expected targets, labels and weight at most once each"

var texts = []struct{ name, text, want string }{
	{"targets.json", `[{"targets": ["192.0.2.1:80", "[2001:db8::1]:81", "192.0.2.2"], "labels": {"job": "web"}}]`, "192.0.2.1:80 192.0.2.2:0 [2001:db8::1]:81"},
	{"weights.json", `[{"targets": ["192.0.2.1:80"], "labels": {"weight": "0"}}, {"targets": ["192.0.2.2:80"], "labels": {"weight": 7}}]`, "192.0.2.1:80=0 192.0.2.2:80=7"},
	{"windows.json", "\ufeff[\r\n{\"targets\": [\" 192.0.2.1:80\"]}]\r\n", "192.0.2.1:80"},
	{"none.json", "[]", ""},
	{"a name.json", `[{"targets": ["web1:80", "192.0.2.1:80"]}]`, `192.0.2.1:80; skipped "web1:80": expected an IP address, and perhaps a port`},
	{"bad weight.json", `[{"targets": ["192.0.2.1:80"], "labels": {"weight": "-1"}}]`, `skipped "192.0.2.1:80": weight "-1": expected a number from 0 to 65535`},
	{"no bytes.json", "", "failed: it is empty: write [] for no servers"},
	{"null.json", "null", "failed: " + expected},
	{"an object.json", "\n{}", "failed: line 2: " + expected},
	{"cut.json", `[{"targets": ["192.0.2.1:80"`, "failed: it ends in the middle of the list"},
	{"misspelt.json", `[{"target": []}]`, `failed: unknown field "target": expected targets or labels`},
	{"one wrong group.json", `[{"targets": ["192.0.2.1:80"], "lables": {}}, {"targets": ["192.0.2.2:80"]}]`, "192.0.2.2:80" + wrongGroup},
	{"a number.json", `[{"targets": [80]}, {"targets": ["192.0.2.2:80"]}]`, "192.0.2.2:80" + wrongGroup},
	{"one wrong group.yml", "- targets: [192.0.2.1:80]\n  lables: {}\n- targets: [192.0.2.2:80]\n  labels: {weight: 2}\n", "192.0.2.2:80=2" + wrongGroup},
	{"no list.yml", "- targets: 192.0.2.1:80\n- targets: [192.0.2.2:80]\n", "192.0.2.2:80" + wrongGroup},
	{"targets twice.json", `[{"targets": ["192.0.2.1:80"], "Targets": ["192.0.2.2:80"]}]`, repeatedKey},
	{"labels twice.json", `[{"targets": ["192.0.2.1:80"], "labels": {"weight": 0}, "labels": {}}]`, repeatedKey},
	{"weight twice.json", `[{"targets": ["192.0.2.1:80"], "labels": {"weight": 0, "weight": 1}}]`, repeatedKey},
	{"another label twice.json", `[{"targets": ["192.0.2.1:80"], "labels": {"job": "a", "job": "b"}}]`, "192.0.2.1:80"},
	{"two lists.json", "[]\n[]", "failed: line 1: expected nothing after the list"},
	{"targets.yml", "- targets:\n  - 192.0.2.1:80\n  labels: {weight: 2}\n---\n", "192.0.2.1:80=2"},
	{"empty label.yml", "- targets: [192.0.2.1:80]\n  labels:\n    weight:\n", "192.0.2.1:80"},
	{"leading zero.yml", "- targets: [192.0.2.1:80]\n  labels: {weight: 010, rooms: [a]}\n", "192.0.2.1:80=10"},
	{"alias.yml", "- targets: [192.0.2.1:80]\n  labels: {usual: &w 3, weight: *w}\n", "192.0.2.1:80=3"},
	{"comments.yml", "# none\n", "failed: " + expected},
	{"misspelt.yml", "- targets: []\n- target: []\n", "failed: line 2: expected a list of groups, each with a list of targets and perhaps labels"},
	{"two lists.yml", "[]\n---\n- targets: []\n", "failed: expected one YAML document"},
}

func TestParse(t *testing.T) {
	for _, row := range texts {
		l, err := parse(row.text, strings.HasSuffix(row.name, ".yml"))
		if err != nil {
			l = discovery.Failed(err)
		} else if !l.DrainWins {
			t.Errorf("%s: a second record would undo weight 0", row.name)
		}
		if got := discoverytest.Text(l); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func TestLongYAML(t *testing.T) {
	_, err := parse("[]"+strings.Repeat("\n", maxYAML), true)
	if err == nil || !strings.Contains(err.Error(), "in JSON") {
		t.Errorf("got %v", err)
	}
}

func FuzzParse(f *testing.F) {
	for _, row := range texts {
		f.Add(row.text, strings.HasSuffix(row.name, ".yml"))
	}

	f.Fuzz(func(t *testing.T, text string, isYAML bool) {
		l, _ := parse(text, isYAML)
		for _, s := range l.Servers {
			if !s.Address.IsValid() {
				t.Errorf("a server without an address: %+v", s)
			}
		}
	})
}

func list(target string) []byte { return []byte(`[{"targets": ["` + target + `"]}]`) }

// The file is laid out as in a ConfigMap: a link through the link ..data, which is swapped.
func TestFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		path := filepath.Join(folder, "web.json")

		publish := func(version string, text []byte) {
			must.NoError(t, os.Mkdir(filepath.Join(folder, version), 0o700))
			must.NoError(t, os.WriteFile(filepath.Join(folder, version, "web.json"), text, 0o600))
			must.NoError(t, os.Symlink(version, filepath.Join(folder, "new")))
			must.NoError(t, os.Rename(filepath.Join(folder, "new"), filepath.Join(folder, "..data")))
		}

		must.NoError(t, os.Symlink("..data/web.json", path))
		await := discoverytest.Watch(t, File(path))
		await("failed: open " + path + ": no such file or directory")
		publish("1", list("192.0.2.1:80"))
		await("192.0.2.1:80")
		time.Sleep(2 * readEvery)

		began := time.Now()
		publish("2", list("192.0.2.2:80"))
		if repeated := await("192.0.2.2:80"); time.Since(began) > 2*statEvery || len(repeated) > 0 {
			t.Errorf("the swap took %v, after %q", time.Since(began), repeated)
		}

		before, err := os.Stat(path)
		must.NoError(t, err)
		must.NoError(t, os.WriteFile(path, list("192.0.2.3:80"), 0o600))
		must.NoError(t, os.Chtimes(path, before.ModTime(), before.ModTime()))
		await("192.0.2.3:80")

		must.NoError(t, os.Truncate(path, 0))
		await("failed: " + path + ": it is empty: write [] for no servers")
		must.NoError(t, os.Remove(path))
		must.NoError(t, syscall.Mkfifo(path, 0o600))
		await("failed: " + path + ": expected a regular file")
	})
}

func TestURL(t *testing.T) {
	var code atomic.Int32
	code.Store(http.StatusOK)

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(int(code.Load()))
		_, _ = w.Write(list("192.0.2.1:80"))
	}))
	t.Cleanup(server.Close)

	await := discoverytest.Watch(t, URL(discoverconf.URLSource{URL: server.URL + "/web?key=secret", Interval: time.Millisecond}))
	await("192.0.2.1:80")
	code.Store(http.StatusPartialContent)
	await("failed: " + server.URL + "/***: the server answers 206 Partial Content")
}
