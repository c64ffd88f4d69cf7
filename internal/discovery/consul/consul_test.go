package consul

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/discoverytest"
)

func at(n int, service, checks string) string {
	return fmt.Sprintf(`{"Node":{"Node":"n","Address":"192.0.2.%d"},"Service":{"ID":"web","Port":80%s},"Checks":[%s]}`,
		n, service, checks)
}

func TestListing(t *testing.T) {
	const weights, passing, warning, critical = `,"Weights":{"Passing":9,"Warning":2}`, `{"Status":"passing"}`, `{"Status":"warning"}`, `{"Status":"critical"}`
	good := "[" + at(1, "", "") + ","
	for _, row := range []struct {
		name, body, want string
		tags             []string
	}{
		{"the service's address wins", good + at(2, `,"Address":"2001:db8::2"`, "") + "]", "192.0.2.1:80=1 [2001:db8::2]:80=1", nil},
		{"the worst check decides", "[" + at(1, weights, passing) + "," + at(2, weights, warning+","+passing) + "," + at(3, weights, critical+","+warning) + "]", "192.0.2.1:80=9 192.0.2.2:80=2 192.0.2.3:80=0", nil},
		{"all tags", good + at(2, `,"Tags":["a"]`, "") + "," + at(3, `,"Tags":["b","c","a"]`, "") + "]", "192.0.2.3:80=1", []string{"a", "b"}},
		{"a mistyped tag", good + at(2, "", "") + "]", "error: no instance of web has the tags x", []string{"x"}},
		{"a mistyped service", "[]", "error: the service web has no instance in Consul, or the token may not read it and its nodes", nil},
		{"a host name", good + at(2, `,"Address":"web\n"`, "") + "]", `192.0.2.1:80=1; skipped instance "web" on "n": expected an IP address, not "web\n"`, nil},
		{"several ports", "[" + at(1, `,"Port":0,"Ports":[{"Name":"a","Port":9},{"Name":"b","Port":81,"Default":true}]`, "") + "]", "192.0.2.1:81=1", nil},
		{"a large port", good + at(2, `,"Port":65616`, "") + "]", `192.0.2.1:80=1; skipped instance "web" on "n": expected a port up to 65535, not 65616`, nil},
		{"a wrong type", "[" + at(2, `,"Port":"80"`, "") + "," + at(1, "", "") + "]", `192.0.2.1:80=1; skipped instance "web" on "n": unexpected string in Service.Port`, nil},
		{"cut off", "[" + at(1, "", ""), "failed: the list has no end", nil},
		{"null", "null", "failed: expected a list in JSON", nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			l, err := New(&discoverconf.ConsulSource{Service: "web", Tags: row.tags}).listing([]byte(row.body))
			if err != nil {
				l = discovery.Failed(err)
			}
			if got := discoverytest.Text(l); got != row.want {
				t.Errorf("want %s\n got %s", row.want, got)
			}
		})
	}
}

// An agent holds a query until its index has passed the query's, as Consul does.
type agent struct {
	mu     sync.Mutex
	index  uint64
	body   string
	frozen bool
}

func (a *agent) set(index uint64, server int, frozen bool) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.index = index
	a.body = "[" + at(server, "", "") + "]"
	a.frozen = frozen
}

func (a *agent) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != "Bearer good" || r.URL.Path != "/v1/health/service/web" || r.FormValue("dc") != "east" {
		http.Error(w, "ACL not found", http.StatusForbidden)
		return
	}

	after, _ := strconv.ParseUint(r.FormValue("index"), 10, 64)
	wait, _ := time.ParseDuration(r.FormValue("wait"))
	for begin := time.Now(); r.Context().Err() == nil; time.Sleep(5 * time.Millisecond) {
		a.mu.Lock()
		index := a.index
		body := a.body
		frozen := a.frozen
		a.mu.Unlock()

		if !frozen && (index > after || time.Since(begin) > wait) {
			w.Header().Set("X-Consul-Index", fmt.Sprint(index))
			fmt.Fprint(w, body)
			return
		}
	}
}

func TestWatch(t *testing.T) {
	a := &agent{}
	token := filepath.Join(t.TempDir(), "token")
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)

	write := func(text string) {
		if err := os.WriteFile(token, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write("old")
	a.set(50, 1, false)
	r := New(&discoverconf.ConsulSource{Server: server.URL + "/", Service: "web", Datacenter: "east", HTTPClient: discoverconf.HTTPClient{TokenFile: token}})
	r.wait = 100 * time.Millisecond
	r.timeout = 200 * time.Millisecond

	await := discoverytest.Watch(t, r)
	await("failed: ask Consul for web: the server answers 403 Forbidden")
	write("good\n")
	await("192.0.2.1:80=1")
	a.set(51, 2, false)
	await("192.0.2.2:80=1")
	a.set(7, 3, false) // it has lost its state
	await("192.0.2.3:80=1")
	a.set(7, 3, true)
	await("failed: ask Consul for web: the server does not answer in time")
}

func TestAnotherServer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "[]") }))
	t.Cleanup(server.Close)
	discoverytest.Watch(t, New(&discoverconf.ConsulSource{Server: server.URL, Service: "web"}))("failed: the answer has no X-Consul-Index: expected a Consul agent")
}

func TestPartialAnswer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Consul-Index", "1")
		w.Header().Set("X-Consul-Results-Filtered-By-ACLs", "true")
		fmt.Fprint(w, "["+at(1, "", "")+"]")
	}))
	t.Cleanup(server.Close)

	await := discoverytest.Watch(t, New(&discoverconf.ConsulSource{Server: server.URL, Service: "web"}))
	await("192.0.2.1:80=1; skipped Consul hides some instances: the token may not read their nodes")
}
