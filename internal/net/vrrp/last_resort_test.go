package vrrp

import (
	"net/netip"
	"testing"
	"time"
)

// A wire joins the machines of two hosts. The machines at the same position in both form one virtual router.
type wire struct {
	hosts     [2][]*Machine
	now       time.Time
	takeovers int
	unheld    time.Duration // how long the first virtual router had no MASTER
	unrenewed time.Duration // the longest that a MASTER of it went without renewing its lease
	renewed   time.Time
}

func newWire(s Settings, intervals ...time.Duration) *wire {
	w := &wire{now: dawn}
	for host := range w.hosts {
		for _, s.Interval = range intervals {
			s.Priority = 150 - 50*host
			s.DownAdverts = 3
			s.Source = netip.AddrFrom4([4]byte{192, 0, 2, byte(2 - host)})
			w.hosts[host] = append(w.hosts[host], NewMachine(s))
		}

		NewGroup(w.hosts[host]...)
	}

	return w
}

func (w *wire) start(host int) {
	for _, m := range w.hosts[host] {
		m.Start(w.now)
	}
}

func (w *wire) setPriority(host, priority int) {
	for _, m := range w.hosts[host] {
		m.SetPriority(priority)
	}
}

// run lets a minute pass, and returns the host that is MASTER of everything, or -1.
func (w *wire) run() int {
	const step = 10 * time.Millisecond
	w.takeovers = 0
	w.unheld = 0
	w.unrenewed = 0
	w.renewed = w.now
	for range time.Minute / step {
		w.now = w.now.Add(step)
		for _, machines := range w.hosts {
			for _, m := range machines {
				m.Tick(w.now)
			}
			w.deliver()
		}

		if w.hosts[0][0].state != Master && w.hosts[1][0].state != Master {
			w.unheld += step
		}

		w.unrenewed = max(w.unrenewed, w.now.Sub(w.renewed))
	}

	for host, machines := range w.hosts {
		if machines[0].group.State() == Master && w.hosts[1-host][0].state != Master {
			return host
		}
	}

	return -1
}

func (w *wire) deliver() {
	for host, machines := range w.hosts {
		for i, m := range machines {
			for _, a := range m.TakeActions() {
				if i == 0 && (a.Kind == Renew || a.Kind == Send && a.Priority > 0) {
					w.renewed = w.now
				}

				if a.Kind == Send {
					w.hosts[1-host][i].Receive(w.now, &Advert{Priority: a.Priority, Interval: m.settings.Interval}, m.settings.Source)
				} else if a.Kind == Become && a.To == Master && i == 0 {
					w.takeovers++
				}
			}
		}
	}
}

func TestLastResort(t *testing.T) {
	const second = time.Second
	for name, w := range map[string]*wire{
		"version 2":                   newWire(Settings{Version: 2}, second),
		"nopreempt":                   newWire(Settings{Version: 3, NoPreempt: true}, second),
		"a long preempt_delay":        newWire(Settings{Version: 3, PreemptDelay: time.Hour, HigherSend: true}, second/10),
		"a skew above the interval":   newWire(Settings{Version: 2, NoPreempt: true}, second/5),
		"a group of unequal interval": newWire(Settings{Version: 3, NoPreempt: true}, second/2, 3*second),
	} {
		t.Run(name, func(t *testing.T) {
			want := func(when string, master, takeovers int) {
				t.Helper()
				got := w.run()
				if got != master || w.takeovers != takeovers || w.unheld > 0 || w.unrenewed > w.hosts[0][0].settings.Interval {
					t.Fatalf("%s: MASTER %d after %d takeovers, none for %v, no renewal for %v; want %d after %d, without a gap",
						when, got, w.takeovers, w.unheld, w.unrenewed, master, takeovers)
				}
			}

			w.setPriority(0, LastResort)
			w.start(0)
			w.run()
			want("alone", 0, 0)
			w.setPriority(1, LastResort)
			w.start(1)
			want("with another last resort", 0, 0)
			w.setPriority(1, 1)
			want("with a peer whose priority is 1", 1, 1)
			w.setPriority(1, LastResort)
			want("after the peer fails too", 1, 0)
			w.setPriority(0, 150)
			want("after its recovery", 0, 1)
		})
	}
}
