package weights

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A scene is a pool of the servers a and b. It logs the events, and each change of b's weight.
type scene struct {
	began   time.Time
	report  func(second int, b *status.LoadTarget) (*status.Usage, int) // b's last report, and its second
	percent int
	log     []string
}

func (s *scene) second() int { return int(time.Since(s.began).Seconds()) }

func target(name, address string) status.LoadTarget {
	return status.LoadTarget{ID: status.ServerID{VirtualServer: "web", RealServer: name}, Address: netip.MustParseAddr(address), Weight: 1}
}

var a, b = target("a", "192.0.2.11"), target("b", "192.0.2.12")

func (s *scene) LoadTargets(context.Context) ([][]status.LoadTarget, error) {
	changed := b
	s.report(s.second(), &changed)
	return [][]status.LoadTarget{{a, changed}}, nil
}

func (s *scene) SetLoadWeights(_ context.Context, weights map[status.ServerID]status.LoadWeight) error {
	if is := weights[b.ID].Percent; is != s.percent {
		s.percent = is
		s.log = append(s.log, fmt.Sprintf("%ds %d%%", s.second(), is))
	}
	return nil
}

func (s *scene) machines() []status.Machine {
	usage, second := s.report(s.second(), new(status.LoadTarget))
	machines := []status.Machine{{Addresses: []netip.Addr{a.Address}}, {Addresses: []netip.Addr{b.Address}}}
	machines[0].Usage = &status.Usage{CPU: 0.3}
	machines[0].LastSeen = time.Now()
	machines[1].Usage = usage
	machines[1].LastSeen = s.began.Add(time.Duration(second) * time.Second)

	return machines
}

func (s *scene) emit(e status.Event) {
	s.log = append(s.log, fmt.Sprintf("%ds %s %s %s", s.second(), e.RealServer, e.State, e.Reason))
}

func TestPart(t *testing.T) {
	capped := &status.Usage{CPU: 0.1, Limit: &status.CPULimit{Group: "/nginx", Used: 0.7, Throttled: 0.5}}
	idle := &status.Usage{CPU: 0.1}
	lowered := []string{"4s 55%", "4s b LOWERED CPU quota of /nginx at 100%, others at 30%", "8s 30%"}
	for _, row := range []struct {
		name   string
		report func(second int, b *status.LoadTarget) (*status.Usage, int)
		want   []string
	}{
		{"no agent", func(int, *status.LoadTarget) (*status.Usage, int) { return nil, 0 }, nil},
		{"one report counts once", func(int, *status.LoadTarget) (*status.Usage, int) { return capped, 1 }, nil},
		{"a short peak", func(s int, _ *status.LoadTarget) (*status.Usage, int) {
			if s%10 >= 8 {
				return capped, s
			}
			return idle, s
		}, nil},
		{
			"down to the floor", func(s int, _ *status.LoadTarget) (*status.Usage, int) { return capped, s },
			slices.Concat(lowered, []string{"12s 15%", "16s 10%", "20s 5%"}),
		},
		{
			"reports stop", func(s int, _ *status.LoadTarget) (*status.Usage, int) { return capped, min(s, 9) },
			slices.Concat(lowered, []string{"24s 60%", "25s 100%", "25s b RESTORED its load reports have stopped"}),
		},
		{"it recovers", func(s int, _ *status.LoadTarget) (*status.Usage, int) {
			if s < 9 {
				return capped, s
			}
			return idle, s
		}, slices.Concat(lowered, []string{"15s 45%", "22s 70%", "29s 100%", "329s b RESTORED "})},
		{"an operator sets its weight", func(s int, b *status.LoadTarget) (*status.Usage, int) {
			b.Fixed = s > 9
			return capped, s
		}, slices.Concat(lowered, []string{"10s 100%", "10s b RESTORED "})},
		{"it is idle because it is down", func(s int, b *status.LoadTarget) (*status.Usage, int) {
			if s < 9 {
				return capped, s
			}
			b.Weight = 0
			return idle, s
		}, lowered},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &scene{began: time.Now(), report: row.report, percent: 100}
				p := New(daemon.DirectorHost{Log: slog.New(slog.DiscardHandler), Emit: s.emit}, s, s.machines)
				p.Set(&config.Config{VirtualServers: []config.VirtualServer{{WeightByLoad: true}}})

				ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
				defer cancel()

				if err := p.Run(ctx); err != nil {
					t.Error(err)
				}
				if diff := cmp.Diff(row.want, s.log); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		})
	}
}
