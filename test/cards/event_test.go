//go:build kernel61

package cards

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
)

// playEvent makes the layout's event happen, and waits until the links are back.
func (s *site) playEvent(b balancer) (err error) {
	switch s.layout.Event {
	case PullPort:
		err = s.pullPort()
	case ChangeMTU:
		err = s.changeMTU(b)
	case ChangeQueues:
		err = b.reconfigure(s, s.uplinks[0].name, s.changeQueues)
	}

	if err != nil {
		return err
	}
	return s.awaitLinks()
}

// pullPort pulls the cable that has carried most of the traffic. If it is the only one, it is plugged in again.
func (s *site) pullPort() error {
	u := s.uplinks[0]
	sent := func(c cable) uint64 { return s.link("switch", c.name).Attrs().Statistics.TxBytes }
	busiest := slices.MaxFunc(u.cables, func(a, b cable) int { return cmp.Compare(sent(a), sent(b)) })

	busiest.pull(s.T)
	err := retry(func() error {
		if s.link(s.director, busiest.name).Attrs().OperState == netlink.OperUp {
			return errors.New("the pulled port keeps its carrier")
		}
		return nil
	})

	if u.bond == NoBond {
		busiest.plug(s.T)
	} else {
		s.pulled = busiest
	}
	return err
}

// changeMTU changes that of all hosts, in an order in which nobody gets a frame that is too long for it.
func (s *site) changeMTU(b balancer) error {
	mtu := s.layout.FinalMTU()
	changeOthers := func() {
		s.do("client", func() error { return setMTU("eth0", mtu) })
		s.do("server", func() error { return setMTU("eth0", mtu) })
	}

	if mtu < s.layout.MTU {
		changeOthers()
	}

	for _, device := range s.devices {
		change := func() error { return s.In(s.director, func() error { return setMTU(device, mtu) }) }
		if err := b.reconfigure(s, device, change); err != nil {
			return fmt.Errorf("set the MTU of %s: %w", device, err)
		}
	}

	if mtu > s.layout.MTU {
		changeOthers()
	}
	return nil
}

// changeQueues leaves each card towards the client one queue, for the machine's two CPUs.
func (s *site) changeQueues() error {
	for _, c := range s.uplinks[0].cables {
		output, exit := s.Exec(s.director, "", "ethtool", "-L", c.name, "combined", "1")
		if exit != 0 {
			return fmt.Errorf("ethtool -L %s: %s", c.name, strings.TrimSpace(output))
		}
	}

	return nil
}
