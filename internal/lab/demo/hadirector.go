package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/transfer"
)

// haTransfers is how many downloads are open when the director is killed, and how many uploads.
const haTransfers = 10

// unsyncedText explains the requests that a takeover after a crash loses.
const unsyncedText = `  Of the failed connections, %d began between the kill and the takeover. The
  data path still forwards then, but nothing syncs its new connections.
`

// loseDirector kills the active director while transfers are open, starts it again, and checks what the clients saw.
func (s *haStage) loseDirector(ctx context.Context) ([]Check, error) {
	s.show(Waiting{Text: "opening downloads and uploads"})
	transfers := transfer.New(s.lab, haTransfers, netip.AddrPortFrom(s.lab.Topology.VIP(lab.V4), 80))
	defer transfers.Close()

	if err := transfers.Fill(ctx); err != nil {
		return nil, err
	}

	if err := s.pass(ctx, "the directors sync their connections", time.Second); err != nil {
		return nil, err
	}

	transfers.Tally()
	killed := time.Now()

	if err := s.killDirector(); err != nil {
		return nil, err
	}

	s.show(Command{Node: haDirector, Line: "kill -9 the director"})

	over, err := s.takeover(ctx, haOther)
	if err != nil {
		return nil, err
	}

	if err := s.pass(ctx, "requests by way of "+haOther, haQuiet); err != nil {
		return nil, err
	}

	served := time.Now()
	if _, err := s.typed(ctx, haOther, "drover vrrp"); err != nil {
		return nil, err
	}

	if err := s.lab.StartServer(ctx, haDirector); err != nil {
		return nil, err
	}

	s.show(Command{Node: haDirector, Line: "start the director"})
	if _, err := s.takeover(ctx, haDirector); err != nil {
		return nil, err
	}

	if err := s.pass(ctx, "requests by way of "+haDirector+" again", haQuiet); err != nil {
		return nil, err
	}

	now := time.Now()
	s.load.finish()
	asked := s.load.between(killed, now)
	after := s.load.between(over, served)

	carried := transfers.Tally()
	s.show(Outage{
		What:     haDirector + " was killed, and came back",
		Requests: asked.all(),
		Failed:   asked.failed,
		Silence:  s.load.silence(killed, now),
		Open:     carried.Open + carried.Lost(),
		Broken:   carried.Lost(),
		Longest:  carried.Longest,
	})

	if unsynced := s.load.between(killed, over).failed; unsynced > 0 {
		s.show(Text(fmt.Sprintf(unsyncedText, unsynced)))
	}

	lost := ""
	if after.failed > 0 || after.all() == 0 {
		lost = fmt.Sprintf("%d of %d failed: %s", after.failed, after.all(), after.reason)
	}

	broken := ""
	if carried.Lost() > 0 || carried.Open == 0 {
		broken = fmt.Sprintf("%d of %d broke", carried.Lost(), carried.Open+carried.Lost())
	}

	return []Check{
		verdict("the other director took over", "", fmt.Sprintf("within %.1f s", over.Sub(killed).Seconds())),
		verdict("it served each request from then on", lost, fmt.Sprintf("%d requests", after.all())),
		verdict("open downloads and uploads went on, twice", broken, fmt.Sprintf("%d of them", carried.Open)),
	}, nil
}

// takeover waits until the router sends the VIP's packets to a director, and returns the time at which it saw that. The
// director's log would say MASTER before the gratuitous ARP is out.
func (s *haStage) takeover(ctx context.Context, director string) (time.Time, error) {
	port, _ := s.lab.Topology.Port(director, "front")
	vip := s.lab.Topology.VIP(lab.V4).AsSlice()

	return s.await(ctx, director+" to take over", func() (moved bool, err error) {
		err = s.lab.Do(lab.Gate, func() error {
			all, err := netlink.NeighList(0, netlink.FAMILY_V4)
			if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
				return fmt.Errorf("list the router's neighbours: %w", err)
			}

			moved = slices.ContainsFunc(all, func(n netlink.Neigh) bool {
				return n.IP.Equal(vip) && bytes.Equal(n.HardwareAddr, port.MAC)
			})
			return nil
		})

		return moved, err
	})
}

func (s *haStage) killDirector() error {
	for _, p := range s.lab.Status().Processes {
		if p.Node == haDirector && p.Alive {
			return unix.Kill(p.PID, unix.SIGKILL)
		}
	}
	return fmt.Errorf("no director runs on %s", haDirector)
}
