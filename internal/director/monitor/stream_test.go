package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A site has one service with one server. It gets 3 connections and one event each second.
type site struct {
	*Monitor
	began time.Time
	reads atomic.Int64 // of the data path
	other atomic.Pointer[status.Activity]
}

const service, server = "tcp/192.0.2.1:80", "198.51.100.11:80"

func (s *site) seconds() uint64 { return uint64(time.Since(s.began).Seconds()) }

func (s *site) Snapshot(context.Context) (*status.Snapshot, error) {
	return &status.Snapshot{Config: "line\n\ndata: break"}, nil
}

func (s *site) Events(_ context.Context, after uint64, _ bool) (events []status.Event, _ error) {
	for seq := after + 1; seq <= s.seconds(); seq++ {
		events = append(events, status.Event{Seq: seq})
	}
	return events, nil
}

func (s *site) Loads() []status.Load { return []status.Load{{Machine: "rs1", CPU: 0.25}} }

func (s *site) Activities() []status.Activity {
	if a := s.other.Load(); a != nil {
		return []status.Activity{*a}
	}
	return nil
}

func (s *site) read() ([]lvs.ServiceState, error) {
	s.reads.Add(1)
	key, err := lvs.ParseServiceKey(service)
	stats := lvs.Stats{Conns: 3 * s.seconds()}

	return []lvs.ServiceState{{
		Service:      lvs.Service{ServiceKey: key, Stats: stats},
		Destinations: []lvs.Destination{{Addr: netip.MustParseAddrPort(server), ActiveConns: 7, Stats: stats}},
	}}, err
}

// onSite runs a test under synctest, with a monitor that has just started.
func onSite(t *testing.T, test func(*testing.T, *site)) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := &site{began: time.Now()}
		s.Monitor = New(s, s.read, s)
		go func() { _ = s.Run(t.Context()) }()
		synctest.Wait()
		test(t, s)
	})
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// A reader is a connection without buffers.
type reader struct {
	*httptest.ResponseRecorder
	t        *testing.T
	messages chan string
}

func (r *reader) Write(text []byte) (int, error) {
	select {
	case r.messages <- string(text):
	case <-r.t.Context().Done():
	}
	return len(text), nil
}

func (s *site) connect(t *testing.T) *reader {
	r := &reader{httptest.NewRecorder(), t, make(chan string)}
	go func() { _ = s.stream(r, httptest.NewRequestWithContext(t.Context(), "GET", "/", nil), StreamQuery{}) }()
	synctest.Wait()
	return r
}

func (r *reader) expect(name string) (m Message) {
	r.t.Helper()

	text := <-r.messages
	data, ok := strings.CutPrefix(text, "event: "+name+"\ndata: ")
	if err := json.Unmarshal([]byte(data), &m); err != nil || !ok || strings.Count(data, "\n") != 2 {
		r.t.Fatalf("got %q, want %s", text, name)
	}

	return m
}

func TestUpdatesHaveOnlyChanges(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		pass(200 * time.Second)
		r := s.connect(t)
		if m := r.expect("snapshot"); m.View.Total.Connections != 600 || len(m.Events) != recentEvents {
			t.Errorf("the snapshot has %+v and %d events", m.View.Total, len(m.Events))
		}

		want := Message{Events: []status.Event{{Seq: 201}}, Patch: object{
			"total":    object{"connections": 603},
			"services": object{service: object{"connections": 603, "servers": object{server: object{"connections": 603}}}},
		}}

		if diff := cmp.Diff(asJSON(t, want), asJSON(t, r.expect("update"))); diff != "" {
			t.Errorf("update (-want +got):\n%s", diff)
		}
	})
}

func TestLaggingReaderGetsSnapshot(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		quick, slow := s.connect(t), s.connect(t)
		quick.expect("snapshot")

		for range 5 {
			quick.expect("update")
		}

		slow.expect("snapshot") // which was on its way
		if got := slow.expect("snapshot").View.Total.Connections; got != 15 {
			t.Errorf("the new snapshot has %d connections, want 15", got)
		}

		slow.expect("update")
	})
}

func TestOneCollector(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		readsInAMinute := func() int64 {
			s.reads.Store(0)
			pass(time.Minute)
			return s.reads.Load()
		}

		if n := readsInAMinute(); n != 6 {
			t.Errorf("without readers, the data path was read %d times, want 6", n)
		}

		for range mostReaders {
			s.connect(t)
		}

		if n := readsInAMinute(); n != 60 {
			t.Errorf("with readers, the data path was read %d times, want 60", n)
		}

		err := s.stream(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil), StreamQuery{Limit: 1})
		if e, ok := errors.AsType[*control.Error](err); !ok || e.Status != http.StatusTooManyRequests {
			t.Errorf("one reader too many: %v", err)
		}
	})
}

func TestLateReaderGetsNothingStale(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		if err := s.stream(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil), StreamQuery{Limit: 1}); err != nil {
			t.Fatal(err)
		}

		pass(5 * time.Second)
		if got := s.connect(t).expect("snapshot").View.Total.Connections; got != 15 {
			t.Errorf("%d connections, want 15", got)
		}
	})
}
