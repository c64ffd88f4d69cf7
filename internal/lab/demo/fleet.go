package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/transfer"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const fleetPicture = `Each director announces the VIP 198.51.100.100 by BGP. The router, bird2,
spreads the connections over them. They sync, so each can carry any connection.

  client ─ router ─┬─ director1, director2, director3   all active
                   ├─ rs1, rs2                          in keepalived.conf
                   └─ rs3                               not known yet
`

const fleetRegistry = `discover web {
    service 198.51.100.100 80
    network 192.0.2.0/24
    file %s
    real_server {
        TCP_CHECK {
        }
    }
}`

// The load of the demo: open transfers, and new connections a second.
const fleetOpen, fleetRate = 200, 100

// A fleetStage holds the state of the demo of active directors (RunFleet).
type fleetStage struct {
	stage
	fleet     *fleet.Fleet
	transfers *transfer.Set
	checks    []Check
}

// RunFleet runs three active directors behind bird2 under load. A registry adds a server, and a
// director loses power. It removes everything at the end.
func RunFleet(ctx context.Context, cfg Config, show func(Event)) (result Result, err error) {
	if _, err := exec.LookPath("bird"); err != nil {
		return result, errors.New("bird is missing: apt install bird2")
	}

	show(Waiting{Text: "bringing the lab up"})

	f, err := fleet.Up(ctx, fleet.Config{Lab: lab.Config{Name: cfg.Name, Family: lab.V4}})
	if err != nil {
		return result, err
	}

	s := &fleetStage{
		stage:     stage{lab: f.Lab, family: lab.V4, show: show},
		fleet:     f,
		transfers: transfer.New(f.Lab, fleetOpen/2, f.Services()...),
	}

	for _, act := range []func(context.Context) error{s.start, s.addServer, s.cutPower} {
		if err == nil {
			err = act(ctx)
		}
	}

	show(Waiting{Text: "taking the lab down"})
	s.transfers.Close()
	err = errors.Join(err, f.Down())

	for _, c := range s.checks {
		show(c)
	}

	return Result{Lab: cfg.Name, Mode: lab.DR, Family: lab.V4, Checks: s.checks}, err
}

func (s *fleetStage) check(name string, ok bool, format string, args ...any) {
	s.checks = append(s.checks, Check{Name: name, OK: ok, Detail: fmt.Sprintf(format, args...)})
}

func (s *fleetStage) start(ctx context.Context) error {
	f := s.fleet
	s.show(Heading("Three directors, all active"))
	s.show(Text(fleetPicture))

	settings := fleet.Settings{Servers: lab.Servers[:2], Drover: fmt.Sprintf(fleetRegistry, f.File("web.json"))}
	if err := errors.Join(os.WriteFile(f.File("web.json"), []byte("[]\n"), 0o644), f.Write(settings, f.Directors...)); err != nil {
		return err
	}

	s.show(Command{
		Node:   f.Directors[0],
		Line:   "cat keepalived.conf",
		Output: strings.ReplaceAll(f.Text(settings), f.Folder(), "/etc/drover"),
	})

	s.show(Waiting{Text: "starting the directors"})
	if err := f.Join(ctx, f.Directors...); err != nil {
		return err
	}

	if _, err := s.typed(ctx, f.Directors[0], "drover bgp status"); err != nil {
		return err
	}

	if err := s.showRoute(ctx, "the router uses all directors", len(f.Directors)); err != nil {
		return err
	}

	s.show(Waiting{Text: fmt.Sprintf("opening %d transfers", fleetOpen)})
	return s.transfers.Fill(ctx)
}

func (s *fleetStage) showRoute(ctx context.Context, check string, want int) error {
	vip := s.lab.Topology.VIPs[0]
	if _, err := s.typed(ctx, lab.Gate, "ip route show "+vip.String()); err != nil {
		return err
	}

	hops, err := s.fleet.NextHops(vip)
	s.check(check, len(hops) == want, "%s", strings.Join(hops, ", "))
	return err
}

func (s *fleetStage) addServer(ctx context.Context) error {
	f := s.fleet
	added := lab.Servers[2]
	s.show(Heading("A registry adds a server"))

	arrivals := f.Arrive(fleetRate, f.Services()...)
	list := fmt.Sprintf(`[{"targets": ["%v:80"]}]`, s.lab.Topology.Addr(added, lab.V4))
	began := time.Now()

	s.show(Command{Node: "directors", Line: "echo '" + list + "' > /etc/drover/web.json"})

	err := atomicfile.Write(f.File("web.json"), []byte(list+"\n"), 0o644)
	for err == nil && arrivals.Count().Served[added] == 0 && time.Since(began) < waitTimeout {
		err = sleep.For(ctx, 50*time.Millisecond)
	}

	took := time.Since(began)
	count := arrivals.End()
	if err != nil {
		return err
	}

	served, broken := count.Totals()
	s.check(added+" serves without a reload", count.Served[added] > 0, "after %.1f s", took.Seconds())
	s.check("no connection fails meanwhile", broken == 0, "%d served, %d failed", served, broken)
	_, err = s.typed(ctx, f.Directors[0], "drover status --wide=false")

	return err
}

func (s *fleetStage) cutPower(ctx context.Context) error {
	f := s.fleet
	victim := s.fleet.Directors[1]
	s.show(Heading("A director loses power"))

	arrivals := f.Arrive(fleetRate, f.Services()...)
	s.show(Waiting{Text: fmt.Sprintf("%d open transfers, %d new connections a second", fleetOpen, fleetRate)})
	err := sleep.For(ctx, haQuiet)
	s.show(Command{Node: victim, Line: "pull the plug"})

	began := time.Now()
	err = errors.Join(err, f.Unplug(victim), f.AwaitRoutes(ctx, false, victim))
	left := fmt.Sprintf("the router drops it after %.1f s", time.Since(began).Seconds())
	err = errors.Join(err, f.CutPower(ctx, victim), s.showRoute(ctx, left, len(f.Directors)-1), sleep.For(ctx, haQuiet))

	served, broken := arrivals.End().Totals()
	if err != nil {
		return err
	}

	tally := s.transfers.End()
	s.check("no transfer breaks", tally.Open == fleetOpen, "%d of %d complete, longest stall %.1f s",
		tally.Open, fleetOpen, tally.Longest.Seconds())
	s.check("no new connection fails", broken == 0 && served > 0, "%d served, %d failed", served, broken)

	return nil
}
