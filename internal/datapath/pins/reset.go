package pins

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Many drivers restart their card when XDP is attached or detached, or when LRO changes. The link then goes down for
// seconds.

const (
	// carrierWait is the longest wait for a link after a reset. 10GBASE-T trains for about 8 s, and LACP takes 3 more.
	carrierWait = 15 * time.Second
	carrierPoll = 50 * time.Millisecond
	// steadyPolls is how often in a row a link must be up. A bond notices a port's reset only at its next check.
	steadyPolls = 4

	lacpDistributing = 1 << 5 // of a port's state (IEEE 802.1AX, Section 6.4.2.3)
)

// Announce says that a link may be reset next. It is called before the change, which may cut the user's own connection.
var Announce = func(text string) { fmt.Fprintf(os.Stderr, "drover: %s\n", text) }

// HasLiveCard reports whether a reset of an interface's cards would interrupt anything: one of them has a carrier.
func (d *Devices) HasLiveCard(index int) bool { return slices.ContainsFunc(d.Cards(index), hasCarrier) }

func hasCarrier(device netlink.Link) bool { return device.Attrs().RawFlags&unix.IFF_LOWER_UP != 0 }

// AnnounceReset announces an action, such as "detaching XDP from", if it may reset the interface's link.
func (d *Devices) AnnounceReset(index int, action string) {
	if d.HasLiveCard(index) {
		Announce(fmt.Sprintf("%s %s may reset its link for some seconds", action, d.ByIndex[index].Attrs().Name))
	}
}

// withReset announces a change that may reset an interface's link, and makes it. It then waits until the link is as it
// was, for carrierWait at most. A link that stays down is no error: status reports it.
func (d *Devices) withReset(index int, action string, change func() error) error {
	if !d.HasLiveCard(index) {
		return change()
	}

	d.AnnounceReset(index, action)
	err := change()

	// A driver may restart its card and then refuse.
	d.awaitLinks(append(d.Cards(index), d.ByIndex[index]))
	return err
}

func (d *Devices) awaitLinks(before []netlink.Link) {
	isDown := func(was netlink.Link) bool {
		is, err := d.settings.Link(was.Attrs().Index)
		return err == nil && stageOf(is) < stageOf(was) // a device that is gone won't come back
	}

	deadline := time.Now().Add(carrierWait)
	for steady := 0; steady < steadyPolls && time.Now().Before(deadline); {
		time.Sleep(carrierPoll)

		steady++
		if slices.ContainsFunc(before, isDown) {
			steady = 0
		}
	}
}

// A linkStage is how far a link has come up.
type linkStage int

const (
	linkDown         linkStage = iota
	linkRunning                // it has a carrier, and the kernel has started its queues
	linkBonded                 // its bond has noticed
	linkDistributing           // LACP lets it carry traffic
)

func stageOf(device netlink.Link) linkStage {
	port, isPort := device.Attrs().Slave.(*netlink.BondSlave)
	switch {
	case !hasCarrier(device) || device.Attrs().RawFlags&unix.IFF_RUNNING == 0:
		return linkDown
	case !isPort || port.MiiStatus != netlink.BondLinkUp:
		return linkRunning
	case port.AdActorOperPortState&lacpDistributing == 0:
		return linkBonded
	}

	return linkDistributing
}
