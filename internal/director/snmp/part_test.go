package snmp

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/agentx"
	"github.com/drover-lvs/drover/internal/net/vrrp"
	"github.com/drover-lvs/drover/test/must"
)

// A stage has a Part and an snmpd that notes what it gets.
type stage struct {
	*testing.T
	*Part
	stopping, stopped chan struct{}

	lock     sync.Mutex
	notes    []string
	conn     net.Conn
	down     bool
	refusals int  // of the next registrations
	drops    bool // it ends the connection at the next trap
}

func (s *stage) with(change func()) {
	s.lock.Lock()
	defer s.lock.Unlock()
	change()
}

func (s *stage) Write(line []byte) (int, error) {
	s.with(func() { s.notes = append(s.notes, strings.TrimPrefix(strings.Fields(string(line))[1], "level=")) })
	return len(line), nil
}

func (s *stage) accept(_ context.Context, _, address string) (conn net.Conn, err error) {
	s.with(func() {
		if s.down {
			err = errors.New("refused")
			return
		}

		conn, s.conn = net.Pipe()
		s.notes = append(s.notes, address)
		go s.answer(s.conn)
	})

	return conn, err
}

func (s *stage) answer(conn net.Conn) {
	for {
		message := make([]byte, 28)
		if _, err := io.ReadFull(conn, message[:20]); err != nil {
			return
		}

		must.Get(io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(message[16:]))))
		note := map[byte]string{2: "close", 3: "register", 12: "trap"}[message[1]]
		s.with(func() {
			if note != "" {
				s.notes = append(s.notes, note)
			}

			if note == "register" && s.refusals > 0 {
				s.refusals--
				binary.BigEndian.PutUint16(message[24:], 263)
			}

			if note == "trap" && s.drops {
				s.drops = false
				conn.Close()
			}
		})

		message[1] = 18
		binary.BigEndian.PutUint32(message[16:], 8)
		_, _ = conn.Write(message) // the session may be over
	}
}

// expect lets time pass, and checks what snmpd and the log have got since the last call.
func (s *stage) expect(after time.Duration, want string) {
	s.Helper()

	time.Sleep(after)
	synctest.Wait()

	s.with(func() {
		if got := strings.Join(s.notes, " "); got != want {
			s.Errorf("got %q, want %q", got, want)
		}
		s.notes = nil
	})
}

func (s *stage) expectStatus(want string) {
	s.Helper()

	got := "off"
	if now, on := s.Status().(status.SNMP); on {
		got = fmt.Sprintf("{%s %t %s}", now.Socket, now.Connected, now.Error)
		if now.Error != "" {
			got += " for " + time.Since(now.Failing).String()
		}
	}

	if got != want {
		s.Errorf("status %s, want %s", got, want)
	}
}

func (s *stage) groupChanges() {
	s.Emit(status.Event{Kind: status.KindVRRPGroup, State: "MASTER", Time: time.Now()})
}

func withSNMP(s config.SNMP) *config.Config { return &config.Config{Global: config.Global{SNMP: s}} }

func newStage(t *testing.T, flags Flags) *stage {
	t.Helper()
	s := &stage{T: t, stopping: make(chan struct{}), stopped: make(chan struct{})}
	s.Part = New(daemon.DirectorHost{Log: slog.New(slog.NewTextHandler(s, nil)), Stopping: s.stopping, Stopped: s.stopped}, flags, vrrpSources())
	s.dial = s.accept
	return s
}

func TestPartFollowsSNMPD(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t, Flags{})
		on := config.SNMP{VRRP: true, Traps: true, Socket: "/a"}
		s.down = true
		s.groupChanges() // before the first Set
		s.Set(withSNMP(on))
		ctx, stop := context.WithCancel(t.Context())
		go func() { must.NoError(t, s.Part.Run(ctx)) }()
		s.expect(10*time.Second, "WARN")
		s.expectStatus("{/a false refused} for 10s")

		s.with(func() {
			s.down = false
			s.refusals = 1
		})
		s.expect(time.Second, "/a register register WARN trap")
		s.expectStatus("{/a true .1.3.6.1.4.1.9586.100.5.1: another subagent has registered it} for 11s")
		s.expect(2*pingInterval, "register INFO")
		s.expectStatus("{/a true }")

		s.Set(withSNMP(on))
		s.Emit(status.Event{Kind: status.KindReload})
		s.expect(time.Second, "")

		s.with(func() { s.drops = true })
		s.groupChanges()
		s.expect(2*time.Second, "trap WARN /a register register INFO trap")

		s.with(func() {
			s.down = true
			s.conn.Close()
		})
		s.groupChanges()
		s.expect(maxWait+time.Second, "WARN WARN")
		s.with(func() { s.down = false })
		s.expect(time.Second, "/a register register INFO")

		s.Set(withSNMP(config.SNMP{Traps: true}))
		s.groupChanges()
		s.expect(time.Minute, "close")
		s.expectStatus("off")

		s.Set(withSNMP(on))
		s.expect(time.Second, "/a register register INFO")
		close(s.stopping)
		stop()
		s.groupChanges()
		s.expect(time.Second, "")
		if !s.queue[0].stopping {
			t.Error("the event is not marked as one of the stop")
		}
		close(s.stopped)
		s.expect(0, "trap close")
	})
}

func TestFlags(t *testing.T) {
	for flags, want := range map[Flags]config.SNMP{
		{}:                        {Socket: "/file"},
		{All: true, Socket: "/A"}: {VRRP: true, Checker: true, RFCv2: true, RFCv3: true, Socket: "/A"},
	} {
		s := newStage(t, flags)
		s.groupChanges()
		s.Set(withSNMP(config.SNMP{Socket: "/file"}))
		if s.settings != want || len(s.queue) > 0 {
			t.Errorf("%+v: %+v with %d traps, want %+v", flags, s.settings, len(s.queue), want)
		}
	}
}

func TestQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t, Flags{})
		for range 30 {
			s.Invalid("front", vrrp.FaultAuth, netip.Addr{})
			time.Sleep(invalidInterval / 10)
		}

		if len(s.queue) != 3 {
			t.Errorf("%d traps for faulty adverts, want 3", len(s.queue))
		}

		for range maxQueue - 1 {
			s.groupChanges()
		}

		if len(s.queue) != maxQueue || s.queue[0].fault == "" || s.queue[1].fault != "" {
			t.Errorf("%d in the queue, beginning with %v", len(s.queue), s.queue[:2])
		}
	})
}

func TestOnlyServersAreRestated(t *testing.T) {
	s := newStage(t, Flags{})
	s.Restate(status.Event{Kind: status.KindVRRP})
	s.Restate(status.Event{Kind: status.KindServer})
	if len(s.queue) != 1 || s.queue[0].Kind != status.KindServer || s.queue[0].Time.IsZero() {
		t.Errorf("%+v", s.queue)
	}
}

func TestTablesGoStale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t, Flags{})
		builds := 0
		s.sources.Host = func() (*Host, error) {
			builds++
			return &Host{}, nil
		}

		tables := s.mib(t.Context(), &config.SNMP{RFCv2: true})[0].Tables
		set := func(instances int) func() {
			return func() { s.Set(&config.Config{VRRP: vrrpconf.VRRP{Instances: make([]vrrpconf.Instance, instances)}}) }
		}

		var got []int
		for _, change := range []func(){set(1), func() {}, s.groupChanges, func() { time.Sleep(tablesAge) }, set(1), set(0)} {
			change()
			tables()
			got = append(got, builds)
		}

		if fmt.Sprint(got) != "[1 1 2 3 4 4]" {
			t.Errorf("builds: %v", got)
		}
	})
}

func TestLargeTablesRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t, Flags{})
		builds := 0
		tables := s.cached(func(*config.Config) []*agentx.Table {
			builds++
			time.Sleep(40 * time.Millisecond)
			return nil
		})

		for range 30 {
			s.groupChanges()
			tables()
			time.Sleep(100 * time.Millisecond)
		}

		if builds != 2 {
			t.Errorf("%d builds in 3 s, want 2", builds)
		}
	})
}

func TestReadHost(t *testing.T) {
	if h := must.Get(ReadHost()); h.Links["lo"].Index != 1 || !h.Addresses[netip.MustParseAddr("127.0.0.1")] {
		t.Errorf("%+v lacks lo or its address", h)
	}
}
