package upstream

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

// checked adds a check to each server, which does not run without Set.Run.
func checked(p model.Pool, delay time.Duration) model.Pool {
	for i := range p.Servers {
		p.Servers[i].Checks = []checker.Check{{Kind: checker.KindTCP, Timing: checker.Timing{Delay: delay}}}
	}
	return p
}

func setHealth(s *Set, server *Server, up bool) {
	s.queueReport(checker.Report{Key: server.keys[0], State: checker.State{Up: up, HasRun: true}})
	s.applyQueued()
}

func setOverride(t *testing.T, s *Set, server string, o status.Override) {
	t.Helper()
	_, err := s.Override(status.ServerQuery{RealServer: server}, status.Cause{}, func(status.Override) status.Override { return o }, func(Overrides) error { return nil })
	must.NoError(t, err)
}

func TestCookie(t *testing.T) {
	_, otherNode := start(web(model.RoundRobin, 1, 1))
	r := Request{Cookie: otherNode.servers[1].Cookie()}
	expect(t, "the value, which clients store", r.Cookie, "lmYHugKJnWrntkDr")

	s, p := start(checked(web(model.RoundRobin, 1, 1), time.Second))
	expect(t, "a known cookie", picks(p, 3, r), "bbb")
	expect(t, "an unknown cookie", picks(p, 2, Request{Cookie: "x"}), "ab")
	setOverride(t, s, "192.0.2.2", status.Override{Disabled: true})
	expect(t, "draining", picks(p, 2, r)+picks(p, 2, Request{}), "bbaa")
	setOverride(t, s, "192.0.2.2", status.Override{Disabled: true, Weight: new(int32)})
	expect(t, "out", picks(p, 2, r), "aa")
	setOverride(t, s, "192.0.2.2:80", status.Override{})
	setHealth(s, p.servers[1], false)
	expect(t, "down", picks(p, 2, r), "aa")
}

func TestQuorumAndReload(t *testing.T) {
	settings := func(delay time.Duration) model.Pool {
		p := checked(web(model.RoundRobin, 1, 1), delay)
		p.Quorum = 2
		p.Sorry = sorryServer
		return p
	}
	s, p := start(settings(time.Second))
	b := p.servers[1]
	setHealth(s, b, false)
	expect(t, "no quorum", picks(p, 2, Request{}), "zz")
	s.Set([]model.Pool{settings(2 * time.Second)})
	expect(t, "a changed check does not revive b", picks(p, 2, Request{}), "zz")

	successor := New(Options{Memory: s.Memory()})
	successor.Set([]model.Pool{settings(2 * time.Second)})
	expect(t, "nor does an upgrade", picks(successor.Pool("web"), 2, Request{}), "zz")

	setHealth(s, b, true)
	expect(t, "quorum", picks(p, 2, Request{}), "ab")
	s.Set([]model.Pool{web(model.RoundRobin, 1)})
	select {
	case <-b.Gone():
	default:
		t.Error("b is not gone")
	}
}

func TestWeightOneInSlowStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := checked(web(model.RoundRobin, 1, 1), time.Second)
		settings.Servers[1].SlowStart = 100 * time.Second
		s, p := start(settings)
		setHealth(s, p.servers[1], false)
		setHealth(s, p.servers[1], true)
		time.Sleep(25 * time.Second)
		s.Set([]model.Pool{settings})
		expect(t, "b's requests of 100, after a quarter", fmt.Sprint(strings.Count(picks(p, 100, Request{}), "b")), "20")
	})
}

func TestNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var zone atomic.Value
		zone.Store("")

		s := New(Options{Lookup: func(context.Context, string) (addrs []netip.Addr, err error) {
			for _, c := range zone.Load().(string) {
				addrs = append(addrs, netip.AddrFrom4([4]byte{192, 0, 2, byte(c - 'a' + 1)}))
			}

			if addrs == nil {
				err = errors.New("no such host")
			}

			return addrs, err
		}})

		s.Set([]model.Pool{{Name: "web", Servers: []model.Server{{Host: "app.example", Port: 80, Weight: 1}}}})
		go s.Run(t.Context())

		step := func(addresses string) string {
			zone.Store(addresses)
			time.Sleep(resolveEvery)
			synctest.Wait()
			_, failed := s.Status()
			return fmt.Sprint(picks(s.Pool("web"), 2, Request{}), len(failed))
		}

		expect(t, "unknown at the start", step(""), "--1")
		expect(t, "two addresses", step("ba"), "ab0")
		expect(t, "a failed lookup", step(""), "ab1")
		setOverride(t, s, "app.example", status.Override{Disabled: true})
		expect(t, "the name's override covers new addresses", step("bc"), "--0")
		setOverride(t, s, "192.0.2.3", status.Override{})
		expect(t, "one address is enabled", step("bc"), "cc0")
		setOverride(t, s, "app.example:80", status.Override{Weight: new(int32(0)), Until: time.Now().Add(time.Second)})
		expect(t, "the override has expired", step("bc"), "bc0")
	})
}

func TestOverrideThatCannotBeSavedChangesNothing(t *testing.T) {
	s, p := start(web(model.RoundRobin, 1, 1))
	full := errors.New("disk full")
	disable := func(status.Override) status.Override { return status.Override{Disabled: true} }
	if _, err := s.Override(status.ServerQuery{RealServer: "192.0.2.1"}, status.Cause{}, disable, func(Overrides) error { return full }); !errors.Is(err, full) {
		t.Fatal(err)
	}

	s.Set([]model.Pool{web(model.RoundRobin, 1, 1)})
	expect(t, "order", picks(p, 2, Request{}), "ab")
}

func TestRealCheckAndProbe(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	defer l.Close()

	events := make(chan string, 100)
	s := New(Options{Emit: func(e status.Event) { events <- e.Message }})
	check := checker.Check{Kind: checker.KindTCP, Timing: checker.Timing{Delay: 10 * time.Millisecond, Timeout: time.Minute}}
	port := l.Addr().(*net.TCPAddr).AddrPort().Port()
	s.Set([]model.Pool{{Name: "web", Servers: []model.Server{{Host: "127.0.0.1", Port: port, Weight: 1, Checks: []checker.Check{check}}}}})

	server := pick(t, s.Pool("web"), Request{})
	server.Release(Refused)
	server.probe(t.Context())
	if pools, _ := s.Status(); !pools[0].Servers[0].Alive {
		t.Error("the probe has not brought the server back")
	}

	go s.Run(t.Context())
	l.Close()

	for !strings.HasSuffix(<-events, "is down") {
	}

	expect(t, "after the check has failed", picks(s.Pool("web"), 1, Request{}), "-")
}
