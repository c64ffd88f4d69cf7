package machines

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/test/must"
)

func checkedConfig(t *testing.T, url string) *config.Config {
	text := ""
	for _, v := range [][3]string{{"100 80", "TCP\nlb_kind DR\nclient_check " + url, "80"}, {"101 80", "TCP\nlb_kind NAT", "8080"}, {"100 53", "UDP\nlb_kind DR", "53"}} {
		text += fmt.Sprintf("virtual_server 192.0.2.%s {\nlb_algo rr\nprotocol %s\nreal_server 192.0.2.11 %s {\n}\n}\n",
			v[0], v[1], v[2])
	}

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, _, err := config.Load(file, config.Options{})
	must.NoError(t, err)

	return c
}

func TestReloadKeepsEqualChecks(t *testing.T) {
	old := clientChecksOf(checkedConfig(t, "http://a/"), nil)
	for url, kept := range map[string]bool{"http://a/": true, "http://b/": false} {
		if got := clientChecksOf(checkedConfig(t, url), old); len(got) != 1 || (got[0] == old[0]) != kept {
			t.Errorf("%s: got %v after %v", url, got, old)
		}
	}
}

func TestWhereRequestsMayGo(t *testing.T) {
	p := &Part{config: checkedConfig(t, "http://a/")}
	for to, want := range map[string]bool{"192.0.2.101:80": true, "192.0.2.100:53": false, "192.0.2.11:80": false} {
		if err := p.admitRequest(&request.Request{To: netip.MustParseAddrPort(to)}); (err == nil) != want {
			t.Errorf("%s: got %v", to, err)
		}
	}

	for url, want := range map[string]int{"http://a/": 2, "http://192.0.2.101/": 1, "http://192.0.2.11/": 0, "http://a:53/": 0} {
		if got := plansByHand(p.config, &checker.Visit{URL: url}); len(got) != want {
			t.Errorf("%s: got %v, want %d services", url, got, want)
		}
	}

	if got := fmt.Sprint(checkupsOf(p.config)); got != "map[192.0.2.11:{map[dr:[192.0.2.100:80] nat:[192.0.2.11:8080]]}]" {
		t.Errorf("the checkups are %s", got)
	}
}

func TestSenders(t *testing.T) {
	at := func(n byte, state status.ContactState) contact {
		return contact{Contact: status.Contact{State: state}, address: netip.AddrFrom4([4]byte{192, 0, 2, n})}
	}
	p := &Part{plan: plan{own: []netip.Addr{at(1, "").address}, key: trust.KeyFile{}}, peers: []*peer{{contact: at(2, status.Answers)}, {contact: at(5, status.Silent)}}}
	for n, state := range []status.ContactState{status.Answers, status.Answers, status.Answers, status.Silent} {
		p.agents = append(p.agents, &agent{contact: at(byte(n+1), state)})
		p.agents[n].report.Name = fmt.Sprint("rs", n+1)
	}

	for want, c := range map[string]checkPlan{"192.0.2.2 rs3 ": {}, "rs3 ": {restricted: true, allow: []netip.Prefix{netip.MustParsePrefix("192.0.2.3/32")}}} {
		got := ""
		for _, m := range c.choose(p.newSites().candidates()) {
			got += m.Name + " "
		}

		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSendBy(t *testing.T) {
	for _, row := range []struct {
		answer string
		err    error
		want   string
	}{
		{`{"stage":"passed"}`, nil, "passed "},
		{`{"stage":"not_sent","reason":"a\nb"}`, nil, "not_sent a b"},
		{`{"stage":"later"}`, nil, "not_sent its version of Drover reports an unknown result"},
		{`{}`, trust.ErrAnswer, "not_sent its version of Drover can't send requests"},
		{`{"stage":"passed"}`, errors.New("reset"), "not_sent it does not answer: reset"},
	} {
		r := sendBy(func(_ context.Context, _ string, _, answer any) error {
			return errors.Join(json.Unmarshal([]byte(row.answer), answer), row.err)
		})(t.Context(), request.Request{Visit: checker.Visit{URL: "http://a/"}})
		if got := string(r.Stage) + " " + r.Reason; got != row.want {
			t.Errorf("got %q, want %q", got, row.want)
		}
	}

	firstVersion := sendBy(func(_ context.Context, path string, _, _ any) error {
		if path != request.Path {
			return trust.ErrAnswer
		}
		return nil
	})
	r := firstVersion(t.Context(), request.Request{Visit: checker.Visit{URL: "https://a/", Verify: true}})
	if want := request.NotSent("its version of Drover can't send this request: upgrade it"); r != want {
		t.Errorf("got %+v, want %+v", r, want)
	}
}

func TestSite(t *testing.T) {
	c := &clientChecksOf(checkedConfig(t, "http://a/"), nil)[0].checkPlan
	vip := []netip.Addr{c.service.Addr.Addr()}
	server := netip.MustParseAddrPort("192.0.2.11:80")
	vrrp := func(state string) []status.RouterStatus { return []status.RouterStatus{{State: state, Addresses: vip}} }
	for name, row := range map[string]struct {
		status.Snapshot
		standby []netip.Addr
		want    string
	}{
		"alone":             {want: "[192.0.2.11] false"},
		"MASTER":            {status.Snapshot{VRRP: vrrp("MASTER"), Peers: make([]status.Peer, 1)}, nil, "[192.0.2.11] false"},
		"several are alike": {status.Snapshot{Peers: make([]status.Peer, 1)}, nil, "[192.0.2.11] true"},
		"BACKUP on ip_vs":   {status.Snapshot{VRRP: vrrp("BACKUP")}, nil, errNotForwarded.Error()},
		"on standby":        {status.Snapshot{}, vip, errNotForwarded.Error()},
	} {
		s := lvs.ServiceState{Destinations: []lvs.Destination{{Addr: server, Weight: 1}, {Addr: server, Weight: 1}, {}}}
		s.ServiceKey = c.service
		p := New(daemon.DirectorHost{Snapshot: func(context.Context) (*status.Snapshot, error) { return &row.Snapshot, nil }}, nil,
			func() ([]lvs.ServiceState, error) { return []lvs.ServiceState{s}, nil }, func() ([]netip.Addr, error) { return row.standby, nil })

		site, err := p.newSites().of(t.Context(), c)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(site.Servers, site.Shared)
		}
		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestIsSticky(t *testing.T) {
	for flags, sticky := range map[lvs.ServiceFlags]string{0: "sh fo", lvs.SchedFlag2: "fo", lvs.Persistent | lvs.SchedFlag2: "rr sh fo"} {
		for _, scheduler := range []string{"rr", "sh", "fo"} {
			if got := isSticky(&lvs.Service{Scheduler: scheduler, Flags: flags}); got != strings.Contains(sticky, scheduler) {
				t.Errorf("%s with %#x: got %v", scheduler, flags, got)
			}
		}
	}
}
