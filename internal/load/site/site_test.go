package site

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/test/must"
)

const service = "tcp/192.0.2.100:80"

func serviceWith(counts map[string]uint64) (s rules.Service) {
	s.Service = service
	for name, n := range counts {
		s.Servers = append(s.Servers, rules.Server{Server: name, Load: rules.Load{Total: rules.Traffic{Connections: n}}})
	}
	return s
}

func TestCounterSurvivesChanges(t *testing.T) {
	var c counter
	for _, counts := range []map[string]uint64{{"a": 100, "b": 100}, {"a": 130, "b": 120}, {"a": 20, "c": 30}} { // zeroed, b left, c came
		c.read(serviceWith(counts))
	}

	want := []load.Share{{Server: "a", Count: 50, Share: 0.5}, {Server: "b", Count: 20, Share: 0.2}, {Server: "c", Count: 30, Share: 0.3}}
	for opened, wantNote := range map[uint64]string{100: "", 50: "other clients", 200: "only 100"} {
		got, note := c.shares(opened, nil)
		diff := cmp.Diff(want, got)
		if diff != "" || !strings.Contains(note, wantNote) || (note == "") != (wantNote == "") {
			t.Errorf("%d opened: note %q, and (-want +got):\n%s", opened, note, diff)
		}
	}
}

func TestPinnedBy(t *testing.T) {
	for _, row := range []struct {
		spec   rules.ServiceSpec
		second int32 // the weight of the second server
		want   string
	}{
		{rules.ServiceSpec{Scheduler: "wrr"}, 1, ""},
		{rules.ServiceSpec{Scheduler: "wrr", Persistence: 1800}, 1, "persistence"},
		{rules.ServiceSpec{Scheduler: "wrr", Persistence: 1800}, 0, ""},
		{rules.ServiceSpec{Scheduler: "sh"}, 1, "the scheduler sh"},
		{rules.ServiceSpec{Scheduler: "mh", HashPort: true}, 1, ""},
		{rules.ServiceSpec{Scheduler: "dh"}, 1, ""}, // no other client would reach the second server either
	} {
		s := rules.Service{ServiceSpec: row.spec, Servers: make([]rules.Server, 2)}
		s.Servers[0].Weight = 1
		s.Servers[1].Weight = row.second
		if got := pinnedBy(s); got != row.want {
			t.Errorf("%+v, weights 1 and %d: got %q, want %q", row.spec, row.second, got, row.want)
		}
	}
}

func TestShortage(t *testing.T) {
	for want, u := range map[string]status.Usage{
		"":          {CPU: 0.8, MemoryUsed: 90, MemoryTotal: 100},
		"cpu":       {CPU: 0.9},
		"cpu_limit": {CPU: 0.1, Limit: &status.CPULimit{Used: 1}},
		"steal":     {CPU: 1, Steal: 0.5},
		"softirq":   {CPU: 0.1, SoftIRQ: 0.95},
		"network":   {Link: 0.94},
		"disk":      {Pressure: status.Pressure{IO: 0.7}},
		"memory":    {CPU: 1, Pressure: status.Pressure{IO: 0.7, Memory: 0.4}},
	} {
		var got string
		if s := shortage(&u); s != nil {
			got = s.Resource
		}
		if got != want {
			t.Errorf("%+v: got %q, want %q", u, got, want)
		}
	}
}

// A lateDirector shows the load of a test's sending time, 1.5 seconds late.
type lateDirector struct{ start time.Time }

func (lateDirector) Services(context.Context, rules.ServiceFilter) ([]rules.Service, error) {
	return []rules.Service{serviceWith(map[string]uint64{"192.0.2.11:80": 0})}, nil
}

func (d lateDirector) Status(context.Context) (*status.Snapshot, error) {
	usage := &status.Usage{}
	if since := time.Since(d.start); since > 1500*time.Millisecond && since < 5500*time.Millisecond {
		usage.CPU = 1
	}

	web := netip.MustParseAddrPort("192.0.2.11:80")
	db := netip.MustParseAddrPort("192.0.2.21:3306")

	return &status.Snapshot{
		Router: "lvs1", Usage: &status.Usage{CPU: 0.25},
		VirtualServers: []status.VirtualStatus{
			{Service: []string{service}, Servers: []status.ServerStatus{{Address: web}}}, {Servers: []status.ServerStatus{{Address: db}}},
		},
		Machines: []status.Machine{
			{Name: "web1", Addresses: []netip.Addr{web.Addr()}, Contact: status.Contact{State: status.Answers}, Health: status.Health{Usage: usage}},
			{Name: "db1", Addresses: []netip.Addr{db.Addr()}, Contact: status.Contact{State: status.Silent}, Health: status.Health{Usage: usage}},
		},
	}, nil
}

// Neither the reports from before the test nor those from its last timeouts may dilute the means.
// Stale ones don't count.
func TestMeasureTakesReportsOfTheLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &Watcher{Director: lateDirector{time.Now()}, Generator: func() *status.Usage { return &status.Usage{CPU: 0.5} }}
		must.NoError(t, w.Start(t.Context(), netip.MustParseAddrPort("192.0.2.100:80")))

		m, err := w.Measure(t.Context(), load.Options{
			URL: "http://site.example", Rate: 2, Duration: 4 * time.Second,
			Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
				<-ctx.Done()
				return nil, syscall.ETIMEDOUT
			},
		})
		must.NoError(t, err)

		var got []string
		for _, machine := range m.Machines {
			state := machine.Missing
			if machine.Usage != nil {
				state = fmt.Sprint(machine.Usage.CPU, machine.Saturated != nil)
			}
			got = append(got, fmt.Sprintf("%s, %s: %s", machine.Name, machine.Role, state))
		}

		want := []string{"web1, web server: 1 true", "db1, database: its agent does not answer", "lvs1, director: 0.25 false", "this machine, load generator: 0.5 false"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}
