package pools

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/connsync"
)

// A scene is a director on a fake data path. Its checks run so rarely that all results come from the test.
type scene struct {
	t        *testing.T
	config   *config.Config
	inherits bool  // the table has another program's services
	refuse   error // returned by the next configuration load
	table    fakeTable
	store    Store
	share    func(*connsync.Overrides)
	now      func() time.Time
	log      slog.Handler // if nil, the log is discarded
	reported []status.Event
	here     map[netip.Addr]bool // the host's addresses
	suspects func(context.Context, func(lvs.Suspect)) error
	connect  checker.ConnectFunc

	daemon   *daemon.Director
	director *Director
	stop     context.CancelFunc
	ended    chan error
}

// Run makes the scene a part of the director, so that it receives the events.
func (s *scene) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}
func (s *scene) Status() any         { return nil }
func (s *scene) Set(*config.Config)  {}
func (s *scene) Emit(e status.Event) { s.reported = append(s.reported, e) }

func (s *scene) Restate(e status.Event) { s.Emit(e) }

// run starts a director, which restores the state that the previous one stored.
func (s *scene) run() {
	ctx, cancel := context.WithCancel(s.t.Context())
	s.stop = cancel
	s.ended = make(chan error, 1)
	s.reported = nil
	if s.log == nil {
		s.log = slog.NewTextHandler(io.Discard, nil)
	}

	s.daemon = daemon.NewDirector(daemon.DirectorOptions{Load: func() (*config.Config, error) { return s.config, s.refuse }, Log: slog.New(s.log)})
	daemon.AddVital(s.daemon, s)

	s.director = daemon.AddVital(s.daemon, New(s.daemon.Host(), Options{
		Open:  func() (Table, error) { return &s.table, nil },
		Store: s.store,
		Missing: func(keys []lvs.ServiceKey) []lvs.ServiceKey {
			s.table.staged = s.table.services
			return slices.DeleteFunc(keys, func(k lvs.ServiceKey) bool { return s.table.find(k) != nil })
		},
		Lookup: func(k lvs.ServiceKey) (lvs.ServiceState, error) {
			s.table.staged = s.table.services
			return s.table.Service(k)
		},
		Inherited: func() ([]lvs.ServiceState, error) {
			if !s.inherits {
				return nil, nil
			}
			return s.table.services, nil
		},
		Suspects:  s.suspects,
		Connect:   s.connect,
		Now:       s.now,
		Addresses: func() (map[netip.Addr]bool, error) { return s.here, nil },
	}))

	s.director.Share(s.share, nil)
	go func() { s.ended <- s.daemon.Run(ctx) }()
	synctest.Wait()
}

// end stops the director, as a signal would.
func (s *scene) end() {
	s.t.Helper()
	s.stop()
	if err := <-s.ended; err != nil {
		s.t.Errorf("the director ended with %v", err)
	}
}

// sleep lets time pass. The director and the test share the scene without a lock, so they take turns.
func (s *scene) sleep(d time.Duration) { sleepAll([]*scene{s}, d) }

func sleepAll(scenes []*scene, d time.Duration) {
	for _, s := range scenes {
		if err := s.director.do(s.t.Context(), func() {}); err != nil {
			s.t.Fatal(err)
		}
	}

	time.Sleep(d)
	synctest.Wait()
}

// report injects a result for a server's check.
func (s *scene) report(server string, up bool) {
	s.t.Helper()

	found := false
	for key := range s.director.byCheck {
		if !strings.Contains(string(key), server) {
			continue
		}

		found = true
		state := checker.State{Up: up, HasRun: true, Since: time.Now(), Last: checker.Result{At: time.Now(), OK: up}}
		if !up {
			state.Failures = 1
			state.Last.Reason = "connection refused"
		}

		s.director.report(checker.Report{Key: key, State: state, Changed: true})
	}

	if !found {
		s.t.Fatalf("no check of %s", server)
	}

	synctest.Wait()
}

func (s *scene) wants(when, want string) {
	s.t.Helper()
	if diff := cmp.Diff(want, s.table.String()); diff != "" {
		s.t.Errorf("%s: services (-want +got):\n%s", when, diff)
	}
}

func (s *scene) wantsEvents(when string, want ...string) {
	s.t.Helper()

	var got []string
	for _, e := range s.reported {
		if e.Kind != status.KindCheck {
			got = append(got, e.Message)
		}
	}

	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Errorf("%s: told (-want +got):\n%s", when, diff)
	}

	s.reported = nil
}

// virtual returns a virtual server 192.0.2.N:80 with servers 198.51.100.X:80, each with a check that never runs.
func virtual(n int, servers ...int) config.VirtualServer {
	vip := fmt.Sprintf("192.0.2.%d", n)
	vs := config.VirtualServer{
		Name:     fmt.Sprintf("[%s]:tcp:80", vip),
		Services: []lvs.ServiceKey{{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort(vip + ":80"), Family: lvs.IPv4}},
		Template: lvs.Service{Scheduler: "wrr"},
		Quorum:   1,
	}

	for _, x := range servers {
		addr := netip.MustParseAddrPort(fmt.Sprintf("198.51.100.%d:80", x))
		vs.RealServers = append(vs.RealServers, config.RealServer{
			Name:        fmt.Sprintf("[%s]:tcp:80", addr.Addr()),
			Destination: lvs.Destination{Addr: addr, Weight: 1, Forwarding: lvs.DirectRoute},
			Checks: []checker.Check{{
				Kind: checker.KindMisc, Misc: &checker.Misc{Command: []string{"/bin/true"}, Timeout: time.Second},
				Timing:   checker.Timing{Delay: 1e6 * time.Hour, Warmup: 1e6 * time.Hour, Timeout: time.Second},
				Endpoint: checker.Endpoint{Addr: addr},
			}},
		})
	}

	return vs
}

func newScene(t *testing.T, virtuals ...config.VirtualServer) *scene {
	return &scene{t: t, config: &config.Config{File: "test.conf", VirtualServers: virtuals}, store: Store{Path: filepath.Join(t.TempDir(), "state"), Boot: "boot"}}
}
