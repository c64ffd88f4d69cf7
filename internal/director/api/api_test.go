package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// noTable is a data path that accepts every change and stores nothing.
type noTable struct{}

func (noTable) Begin() error  { return nil }
func (noTable) Commit() error { return nil }
func (noTable) Service(lvs.ServiceKey) (lvs.ServiceState, error) {
	return lvs.ServiceState{}, lvs.ErrNoService
}
func (noTable) AddService(lvs.Service) error                           { return nil }
func (noTable) EditService(lvs.Service) error                          { return nil }
func (noTable) DeleteService(lvs.ServiceKey) error                     { return nil }
func (noTable) AddDestination(lvs.ServiceKey, lvs.Destination) error   { return nil }
func (noTable) EditDestination(lvs.ServiceKey, lvs.Destination) error  { return nil }
func (noTable) DeleteDestination(lvs.ServiceKey, netip.AddrPort) error { return nil }
func (noTable) SetTimeouts(lvs.Timeouts) error                         { return nil }
func (noTable) Flush() error                                           { return nil }
func (noTable) Close() error                                           { return nil }

// noRouters stands in for a configuration without VRRP.
type noRouters struct{}

func (r noRouters) GiveUp(ctx context.Context, instance string, _ time.Time, cause status.Cause) (*status.Move, error) {
	return r.TakeBack(ctx, instance, cause)
}

func (noRouters) TakeBack(_ context.Context, instance string, _ status.Cause) (*status.Move, error) {
	return nil, fmt.Errorf("%s: %w", instance, status.ErrNoInstance)
}

// serve runs a director with one virtual server and its API, and returns a client.
func serve(t *testing.T) (*Client, string, *error) {
	t.Helper()

	addr := netip.MustParseAddrPort("198.51.100.11:80")
	c := &config.Config{File: "k.conf", VirtualServers: []config.VirtualServer{{
		Name: "[192.0.2.1]:tcp:80", Quorum: 1, Template: lvs.Service{Scheduler: "rr"},
		Services: []lvs.ServiceKey{{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.1:80"), Family: lvs.IPv4}},
		RealServers: []config.RealServer{{
			Name: "[198.51.100.11]:tcp:80", Destination: lvs.Destination{Addr: addr, Weight: 3},
			Checks: []checker.Check{{Kind: checker.KindTCP, Endpoint: checker.Endpoint{Addr: addr}, Timing: checker.Timing{Delay: time.Hour, Warmup: 1e6 * time.Hour, Timeout: time.Second}}},
		}},
	}}}

	return serveConfig(t, c, io.Discard)
}

// serveConfig is like serve, for the given configuration.
func serveConfig(t *testing.T, c *config.Config, log io.Writer) (*Client, string, *error) {
	t.Helper()

	var refuse error
	d := daemon.NewDirector(daemon.DirectorOptions{
		Load: func() (*config.Config, error) { return c, refuse },
		Log:  slog.New(slog.NewTextHandler(log, nil)),
	})

	pools := daemon.AddVital(d, pools.New(d.Host(), pools.Options{Open: func() (pools.Table, error) { return noTable{}, nil }}))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 2)
	go func() { ended <- d.Run(ctx) }()
	if _, err := d.Config(ctx); err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(t.TempDir(), "sock")
	l, err := Listen(path)
	must.NoError(t, err)

	auditor := &Auditor{Count: func() (AuditResult, error) { return AuditResult{Connections: 7, Drifts: 2}, nil }}
	go func() {
		ended <- control.Serve(ctx, l, (&Server{Director: d, Pools: pools, Routers: noRouters{}, Version: "1", Auditor: auditor}).Handler())
	}()
	t.Cleanup(func() {
		cancel()
		for range 2 {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	})

	return NewClient(path), path, &refuse
}

func TestClient(t *testing.T) {
	t.Parallel()

	client, path, refuse := serve(t)
	ctx := t.Context()
	state, err := client.Status(ctx)
	if err != nil || len(state.VirtualServers) != 1 || state.VirtualServers[0].Servers[0].Weight != 3 {
		t.Fatalf("status %+v, %v", state, err)
	}

	weight := int32(7)
	no := true

	servers, err := client.Override(ctx, OverrideRequest{ServerQuery: status.ServerQuery{RealServer: "198.51.100.11"}, Weight: &weight, Reason: "why"})
	diff := cmp.Diff([]status.ServerID{{VirtualServer: "[192.0.2.1]:tcp:80", RealServer: "[198.51.100.11]:tcp:80"}}, servers)
	if diff != "" || err != nil {
		t.Errorf("override: %v (-want +got):\n%s", err, diff)
	}

	state, err = client.Status(ctx)
	if err != nil || state.VirtualServers[0].Servers[0].Weight != 7 ||
		state.VirtualServers[0].Servers[0].Override.By != must.UserName() {
		t.Errorf("after an override: %+v, %v", state.VirtualServers[0].Servers[0], err)
	}

	model, err := client.Config(ctx)
	if err != nil || model.Blocks("virtual_servers")["[192.0.2.1]:tcp:80"]["scheduler"] != "rr" {
		t.Errorf("the configuration in force: %v, %v", model, err)
	}

	for name, bad := range map[string]OverrideRequest{
		"198.51.100.99: no such real server in the configuration: drover status lists them": {ServerQuery: status.ServerQuery{RealServer: "198.51.100.99"}, Disabled: &no},
		"192.0.2.9:80: no such virtual server in the configuration: drover status lists them": {
			ServerQuery: status.ServerQuery{RealServer: "198.51.100.11", VirtualServer: "192.0.2.9:80"}, Disabled: &no,
		},
		"expected a server in real_server": {},
	} {
		if _, err := client.Override(ctx, bad); err == nil || err.Error() != name {
			t.Errorf("a wrong override: %v, want %s", err, name)
		}
	}

	if err := client.Reload(ctx); err != nil {
		t.Error(err)
	}

	*refuse = errors.New("k.conf:3: nonsense")
	if err := client.Reload(ctx); err == nil || err.Error() != "k.conf:3: nonsense" {
		t.Errorf("a bad reload: %v", err)
	}

	events, err := client.Events(ctx, 0, false)
	if err != nil || len(events) < 3 {
		t.Errorf("events %v, %v", events, err)
	}

	waited, err := client.Events(ctx, events[len(events)-2].Seq, true)
	if err != nil || len(waited) != 1 {
		t.Errorf("the last event: %v, %v", waited, err)
	}
	if _, err := Listen(path); !errors.Is(err, ErrRunning) {
		t.Errorf("a second director: %v", err)
	}
	if _, err := NewClient(path + ".none").Status(ctx); !errors.Is(err, ErrNotRunning) {
		t.Errorf("no director: %v", err)
	}
}

// TestPeers: callers other than root can read, but can't change anything.
func TestPeers(t *testing.T) {
	t.Parallel()

	_, path, _ := serve(t)
	d := daemon.NewDirector(daemon.DirectorOptions{Log: slog.New(slog.NewTextHandler(io.Discard, nil))})
	handler := (&Server{Director: d}).Handler()
	l, err := net.Listen("unix", path+".2")
	must.NoError(t, err)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute} // provides no peer credentials
	go server.Serve(l)                                                       //nolint:errcheck // it ends
	defer server.Close()

	client := NewClient(path + ".2")
	if err := client.Reload(ctx); err == nil || !strings.HasPrefix(err.Error(), "only root") {
		t.Errorf("a reload by who knows whom: %v", err)
	}
}

// TestMetrics: the metrics follow Prometheus's rules for names and formats.
func TestMetrics(t *testing.T) {
	t.Parallel()

	client, _, _ := serve(t)
	answer, err := client.control.Open(t.Context(), "GET", "/metrics", nil)
	must.NoError(t, err)
	defer answer.Close()

	text, err := io.ReadAll(answer)
	must.NoError(t, err)

	problems, err := promlint.New(bytes.NewReader(text)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("%v, %v", problems, err)
	}

	for _, want := range []string{
		`drover_real_server_weight{rs="[198.51.100.11]:tcp:80",service="[192.0.2.1]:tcp:80"} 3`,
		"drover_datapath_connections 7", "drover_datapath_counter_drifts 2",
	} {
		if !strings.Contains(string(text), "\n"+want+"\n") {
			t.Errorf("%q is not in:\n%s", want, text)
		}
	}
}

// TestAuditor: the table is counted at most once a minute, and an error is cached for no longer than that.
func TestAuditor(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		counts := 0
		a := Auditor{Count: func() (AuditResult, error) {
			counts++
			if counts == 2 {
				return AuditResult{}, errors.New("unloaded")
			}
			return AuditResult{Connections: counts}, nil
		}}

		for _, want := range []struct {
			connections int
			failed      bool
		}{{1, false}, {1, false}, {0, true}, {0, true}, {3, false}} {
			got, err := a.result()
			if got.Connections != want.connections || (err != nil) != want.failed {
				t.Errorf("after %d counts: %+v, %v, want %+v", counts, got, err, want)
			}
			time.Sleep(auditInterval/2 + time.Second)
		}
	})
}

var _ prometheus.Collector = collector{}
