package director

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/plan"
	"github.com/drover-lvs/drover/test/must"
)

// fakeDirector answers each request on the director's socket with the next text from the channel.
func fakeDirector(t *testing.T) chan<- string {
	answers := make(chan string, 2)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, <-answers) })}
	l := must.Get(net.Listen("unix", must.Get(RunFile(".sock"))))
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })
	return answers
}

func TestQueryRunning(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	if r := QueryRunning(t.Context()); r != (Running{}) {
		t.Errorf("without a director: %+v", r)
	}

	answers := fakeDirector(t)
	for metrics, version := range map[string]string{
		"# HELP\n" + `drover_build_info{version="0.2.0"} 1`: "0.2.0", `drover_build_info{version="0.3.0+7b0bdf57"} 1`: "0.3.0", "other 1": "",
	} {
		answers <- `{"config": "k.conf"}`
		answers <- metrics
		r := QueryRunning(t.Context())
		if r.Snapshot == nil || r.Snapshot.Config != "k.conf" || r.Version != version || (r.Err == nil) != (version != "") {
			t.Errorf("%s: got %+v", metrics, r)
		}
	}

	answers <- "no JSON"
	if r := QueryRunning(t.Context()); r.Snapshot != nil || r.Err == nil {
		t.Errorf("a wrong answer: %+v", r)
	}
}

func TestForetell(t *testing.T) {
	t.Parallel()

	c, _ := configtest.Load(t, strings.ReplaceAll("bfd_instance b {;neighbor_ip 192.0.2.2;};virtual_server 192.0.2.100 80 {;protocol TCP;"+
		"quorum_down /bin/true;real_server 192.0.2.11 80 {;BFD_CHECK {;name b;};};}", ";", "\n"))
	session := func(name, neighbour string) Running {
		return Running{Snapshot: &status.Snapshot{BFD: []status.NeighbourStatus{{Name: name, Neighbour: netip.MustParseAddr(neighbour)}}}}
	}
	serving := func(c *config.Config) Running {
		return Running{Snapshot: &status.Snapshot{Config: c.File, VirtualServers: []status.VirtualStatus{{Quorum: true, Service: []string{"s"}}}}}
	}

	other, _ := configtest.Load(t, "")
	for name, row := range map[string]struct {
		running Running
		run     bool
		want    string // how the only finding begins
	}{
		"no director":       {},
		"not tried":         {run: true, want: "a check of"},
		"the session":       {running: session("b", "192.0.2.2"), want: "[192.0.2.11]:tcp:80 would stay out"},
		"another session":   {running: session("c", "192.0.2.2")},
		"another neighbour": {running: session("b", "192.0.2.3")},
		"the same file":     {running: serving(c), want: "the running director has the service s"},
		"another file":      {running: serving(other)},
		"no answer":         {running: Running{Err: net.ErrClosed}, want: "can't compare"},
		"an older release":  {running: Running{Version: "0.4.0"}, want: "unlike in 0.4.0"},
	} {
		got := ""
		for _, f := range Foretell(t.Context(), c, row.running, row.run).Findings {
			got += f.Reason[:min(len(f.Reason), max(len(row.want), 1))]
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestForetellFoundServers(t *testing.T) {
	t.Parallel()

	c, _ := configtest.Load(t, strings.ReplaceAll("virtual_server 192.0.2.100 80 {;protocol TCP;};drover {;discover web {;service 192.0.2.100 80;"+
		"file /web.json;network 198.51.100.0/24;real_server 80 {;TCP_CHECK {;};};};}", ";", "\n"), discoverconf.Part)
	found := []status.Discovery{{Name: "web", Servers: []status.FoundServer{{Address: netip.MustParseAddr("203.0.113.1")}}}}
	if r := Foretell(t.Context(), c, Running{Snapshot: &status.Snapshot{Discoveries: found}}, false); r.Harm != plan.Loses {
		t.Errorf("the only server is outside the block's networks: got %+v", r)
	}
}

// A server that dies during the check is lost to the running director too, and must not block an upgrade.
func TestForetellAsksAgain(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	c, _ := configtest.Load(t, strings.ReplaceAll("bfd_instance b {;neighbor_ip 192.0.2.2;};virtual_server 192.0.2.100 80 {;protocol TCP;"+
		"real_server 192.0.2.11 80 {;BFD_CHECK {;name b;};};}", ";", "\n"))
	snapshot := func(weight int32) *status.Snapshot {
		vs := &c.VirtualServers[0]
		return &status.Snapshot{
			BFD:            []status.NeighbourStatus{{Name: "b", Neighbour: netip.MustParseAddr("192.0.2.2")}},
			VirtualServers: []status.VirtualStatus{{Name: vs.Name, Quorum: true, Servers: []status.ServerStatus{{Name: vs.RealServers[0].Name, Weight: weight}}}},
		}
	}

	judge := func(when string, want plan.Harm) {
		if r := Foretell(t.Context(), c, Running{Snapshot: snapshot(1)}, true); r.Harm != want {
			t.Errorf("%s: got %+v, want harm %d", when, r, want)
		}
	}

	judge("the director has gone", plan.Loses)
	answers := fakeDirector(t)
	for weight, want := range []plan.Harm{plan.Flawed, plan.Loses} {
		answers <- string(must.Get(json.Marshal(snapshot(int32(weight)))))
		answers <- ""
		judge(fmt.Sprint("the server then has weight ", weight), want)
	}
}
