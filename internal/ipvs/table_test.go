package ipvs

import (
	"errors"
	"net/netip"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

func key(port uint16) lvs.ServiceKey {
	return lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.AddrPortFrom(netip.MustParseAddr("192.0.2.100"), port), Family: lvs.IPv4}
}

func server(n byte, weight int32) lvs.Destination {
	return lvs.Destination{Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, n}), 80), Forwarding: lvs.DirectRoute, Weight: weight}
}

var web = key(80)

// A host has the services 80, with the servers 1 and 2, and 81 with server 1.
type host struct {
	*testing.T
	*fakeKernel
	folder string
}

func newHost(t *testing.T) *host {
	h := &host{t, newFakeKernel(), t.TempDir()}
	h.do(func(t *Table) error {
		return errors.Join(t.AddService(lvs.Service{ServiceKey: web, Scheduler: "rr"}), t.AddDestination(web, server(1, 1)), t.AddDestination(web, server(2, 5)),
			t.AddService(lvs.Service{ServiceKey: key(81), Scheduler: "rr"}), t.AddDestination(key(81), server(1, 1)))
	})

	h.log = nil
	return h
}

func (h *host) try(f func(*Table) error) error {
	t, err := open(h.fakeKernel, h.folder, func() {})
	if err != nil {
		return err
	}
	return errors.Join(f(t), t.Close())
}

func (h *host) do(f func(*Table) error) {
	h.Helper()
	if err := h.try(f); err != nil {
		h.Fatal(err)
	}
}

// replaceAll changes everything that a transaction can, in the worst order.
func replaceAll(t *Table) error {
	return errors.Join(t.Begin(), t.DeleteService(key(81)), t.DeleteDestination(web, server(1, 0).Addr), t.EditDestination(web, server(2, 0)),
		t.SetTimeouts(lvs.Timeouts{TCP: time.Hour}), t.Set("expire_nodest_conn", 1), t.AddDestination(web, server(3, 1)),
		t.AddService(lvs.Service{ServiceKey: key(82), Scheduler: "wrr"}), t.Commit())
}

func TestOrderOfChanges(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*Table) error
		want   []string
	}{
		"additions come first": {replaceAll, []string{
			"server 192.0.2.3:80=1", "service tcp/192.0.2.100:82 wrr", "delete tcp/192.0.2.100:81", "server 192.0.2.2:80=0", "delete 192.0.2.1:80",
			"timeouts", "expire_nodest_conn=1",
		}},
		"a restore changes only what differs": {func(t *Table) error {
			return errors.Join(t.Begin(), t.Flush(), t.SetTimeouts(lvs.DefaultTimeouts), t.Set("expire_nodest_conn", 0),
				t.AddService(lvs.Service{ServiceKey: web, Scheduler: "rr"}), t.AddDestination(web, server(1, 1)), t.AddDestination(web, server(2, 7)), t.Commit())
		}, []string{"server 192.0.2.2:80=7", "delete tcp/192.0.2.100:81"}},
		"one weight":     {func(t *Table) error { return t.EditDestination(web, server(1, 3)) }, []string{"server 192.0.2.1:80=3"}},
		"a weight of 0":  {func(t *Table) error { return t.EditDestination(web, server(1, 0)) }, []string{"server 192.0.2.1:80=0"}},
		"the same again": {func(t *Table) error { return t.EditDestination(web, server(1, 1)) }, nil},
	} {
		h := newHost(t)
		h.do(row.change)
		if diff := cmp.Diff(row.want, h.log); diff != "" || Interrupted(h.folder) {
			t.Errorf("%s: changes (-want +got):\n%s", name, diff)
		}
	}
}

func TestRefusalLeavesTheRest(t *testing.T) {
	h := newHost(t)
	h.onlyIPIP = true
	gue := server(4, 1)
	multicast := lvs.Destination{Addr: netip.MustParseAddrPort("224.0.0.1:80")}
	gue.Forwarding = lvs.Tunnel
	gue.TunnelType = lvs.GUE

	h.do(func(table *Table) error {
		_ = table.Begin()

		for want, err := range map[error]error{
			lvs.ErrNoScheduler: table.AddService(lvs.Service{ServiceKey: key(90), Scheduler: "twos"}), lvs.ErrInvalidDestination: table.AddDestination(web, multicast),
			lvs.ErrDestinationExists: table.AddDestination(web, server(1, 1)), lvs.ErrServiceNotDefined: table.AddDestination(key(91), server(1, 1)),
			lvs.ErrNoDestination: table.EditDestination(web, server(9, 1)), lvs.ErrNoService: table.DeleteService(key(91)),
			lvs.ErrServiceExists: table.AddService(lvs.Service{ServiceKey: web, Scheduler: "rr"}),
		} {
			if !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}

		if err := table.AddDestination(web, gue); !errors.As(err, new(*lvs.UnsupportedError)) {
			t.Errorf("a tunnel that the kernel ignores: %v", err)
		}

		return errors.Join(table.AddDestination(web, server(3, 1)), table.Commit())
	})

	if diff := cmp.Diff([]string{"server 192.0.2.4:80=1", "delete 192.0.2.4:80", "server 192.0.2.3:80=1"}, h.log); diff != "" {
		t.Errorf("changes (-want +got):\n%s", diff)
	}
}

// TestKilled ends a transaction before each of its changes, and then also its repair.
func TestKilled(t *testing.T) {
	const changes = 7
	for n := range changes * 2 {
		h := newHost(t)
		want := h.String()

		killAfter := func(left int, f func(*Table) error) {
			h.before = func(string) error {
				if s := h.find(web); !slices.ContainsFunc(s.Destinations, func(d lvs.Destination) bool { return d.Weight > 0 }) {
					t.Errorf("the pool is empty after %q", h.log)
				}

				left--
				if left < 0 {
					runtime.Goexit()
				}

				return nil
			}

			done := make(chan struct{})
			go func() {
				defer close(done)
				_ = h.try(f)
			}()

			<-done
		}

		killAfter(n/2, replaceAll)
		if !Interrupted(h.folder) {
			t.Fatalf("after %d changes: no journal", n/2)
		}

		killAfter(n%2, func(*Table) error { return nil })
		killAfter(100, func(*Table) error { return nil })
		if diff := cmp.Diff(want, h.String()); diff != "" || Interrupted(h.folder) {
			t.Errorf("after %d changes (-want +got):\n%s", n/2, diff)
		}
	}
}

func TestFailedOrAbandoned(t *testing.T) {
	h := newHost(t)
	want := h.String()

	h.before = func(change string) error {
		if change == "expire_nodest_conn=1" {
			return lvs.ErrPermission
		}
		return nil
	}

	if err := h.try(replaceAll); !errors.Is(err, lvs.ErrPermission) || h.String() != want {
		t.Errorf("a failed commit: %v, and\n%s", err, h)
	}

	h.do(func(t *Table) error { return errors.Join(t.Begin(), t.AddDestination(web, server(3, 1))) })
	if h.String() != want {
		t.Errorf("without a commit:\n%s", h)
	}
}

func TestWait(t *testing.T) {
	h := newHost(t)
	for weight, flags := range []lvs.ServiceFlags{lvs.Waits, 0} {
		h.do(func(t *Table) error {
			return errors.Join(t.Begin(), t.EditDestination(key(81), server(1, int32(weight))), t.EditService(lvs.Service{ServiceKey: key(81), Scheduler: "rr", Flags: flags}), t.Commit())
		})
	}

	const edit = "service tcp/192.0.2.100:81 rr"
	want := []string{edit, "nft with 1 rules", "server 192.0.2.1:80=0", "server 192.0.2.1:80=1", edit, "nft with 0 rules"}
	if diff := cmp.Diff(want, h.log); diff != "" {
		t.Errorf("changes (-want +got):\n%s", diff)
	}
}

func TestDrain(t *testing.T) {
	h := newHost(t)
	drained := server(2, 0)
	drained.Drain = true
	h.do(func(t *Table) error {
		return errors.Join(t.EditService(lvs.Service{ServiceKey: web, Scheduler: "rr", Flags: lvs.Persistent, Timeout: time.Minute}), t.EditDestination(web, drained))
	})

	h.do(func(table *Table) error {
		s, _ := table.Service(web)
		last, _ := table.LastWeight(web, drained.Addr)
		own, _ := table.Setting(leaveQuiescent)
		if !s.Destinations[0].Drain || last != 5 || own != 0 || h.sysctls[leaveQuiescent] != "1" {
			t.Errorf("during a drain: %+v, last weight %d, the operator's setting %d, the kernel's %v",
				s.Destinations[0], last, own, h.sysctls)
		}

		return errors.Join(table.EditDestination(web, server(2, 5)), table.EditDestination(web, server(2, 0)))
	})

	h.do(func(table *Table) error {
		s, err := table.Service(web)
		if s.Destinations[0].Drain || h.sysctls[leaveQuiescent] != "0" {
			t.Errorf("after a drain: %+v, %v", s.Destinations[0], h.sysctls)
		}
		return err
	})
}

func connection(client uint16, k lvs.ServiceKey, to byte, state lvs.State) lvs.Connection {
	return lvs.Connection{
		Protocol: lvs.TCP, Client: netip.AddrPortFrom(netip.MustParseAddr("203.0.113.1"), client), Virtual: k.Addr, Destination: server(to, 0).Addr,
		State: state, Expires: lvs.DefaultTCPTimeouts[state],
	}
}

func TestReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		want := h.String()

		h.conns = []lvs.Connection{
			connection(1, web, 1, lvs.StateEstablished), connection(2, web, 1, lvs.StateFinWait),
			connection(3, web, 2, lvs.StateEstablished), connection(4, key(81), 1, lvs.StateEstablished),
		}

		h.do(func(table *Table) error {
			open, _ := table.CountOpen(web, server(1, 0).Addr)
			reset, err := table.Reset(web, server(1, 0).Addr)
			if open != 1 || len(reset) != 1 || reset[0].Client.Port() != 1 || reset[0].Forwarding != lvs.DirectRoute {
				t.Errorf("%d open, reset %+v", open, reset)
			}
			return err
		})

		if len(h.conns) != 2 || h.String() != want {
			t.Errorf("afterwards: %+v\n%s", h.conns, h)
		}
	})
}

func TestMirror(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		m := NewMirror()
		m.connect = func() (kernel, error) { return h.fakeKernel, nil }
		m.send = func([]lvs.SyncedConnection) error { return nil }

		expect := func(when string, all bool, want ...uint16) {
			t.Helper()

			var got []uint16
			add := func(c lvs.SyncedConnection) { got = append(got, c.Client.Port()) }
			next := 0
			err := m.Changes(add)
			if all && err == nil {
				next, err = m.Page(0, add)
			}
			if err != nil || next != 0 || !slices.Equal(got, want) {
				t.Errorf("%s: got %v, %d, %v; want %v", when, got, next, err, want)
			}
		}

		adopt := func(client uint16, state lvs.State, idle time.Duration) int {
			c := connection(client, web, 1, state)
			n, _ := m.Adopt([]lvs.SyncedConnection{{
				Protocol: c.Protocol, Client: c.Client, Virtual: c.Virtual, Destination: c.Destination, State: state, Timeout: c.Expires - idle,
			}})
			return n
		}

		h.conns = []lvs.Connection{connection(1, web, 1, lvs.StateEstablished), connection(2, web, 1, lvs.StateEstablished), connection(3, web, 1, lvs.StateSynRecv)}
		expect("at first", false, 1, 2)
		expect("unchanged", false)
		expect("all", true, 1, 2)
		time.Sleep(5 * time.Minute)
		h.conns[1].Expires -= 5 * time.Minute
		expect("one is in use, one idle", false, 1)
		h.conns[0] = connection(1, web, 1, lvs.StateFinWait)
		expect("closed", false, 1)

		stale := adopt(1, lvs.StateEstablished, time.Minute)
		newer := adopt(2, lvs.StateEstablished, 0)
		unknown := adopt(4, lvs.StateEstablished, 0)
		if stale != 0 || newer != 1 || unknown != 1 {
			t.Errorf("adopted: %d stale, %d newer, %d unknown", stale, newer, unknown)
		}

		h.conns[1] = connection(2, web, 1, lvs.StateEstablished)
		h.conns[2] = connection(4, web, 1, lvs.StateEstablished)
		expect("adopted", false)
	})
}
