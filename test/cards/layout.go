package cards

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Card is a model of network card, as test/machine/cards.sh names it.
type Card string

// The cards.
const (
	IGB     Card = "igb"
	VMXNet3 Card = "vmxnet3"
	E1000E  Card = "e1000e"
	Virtio  Card = "virtio"
)

// A Bond is a bonding mode, as ip-link(8) names it.
type Bond string

// The bonds. Each has two ports.
const (
	NoBond       Bond = ""
	LACP         Bond = "802.3ad"
	ActiveBackup Bond = "active-backup"
)

// An Event is what happens to the director under traffic.
type Event string

// The events.
const (
	PullPort     Event = "pull a port" // without a bond, the cable is plugged in again
	ChangeMTU    Event = "change the MTU"
	ChangeQueues Event = "change the queues"
)

// The MTUs.
const (
	Standard = 1500
	Jumbo    = 9000
)

// A Layout is a director's host, its service, and an event. Towards the client, the devices stack in the order
// card, bond, VLAN, bridge.
type Layout struct {
	Kernel  string
	Card    Card
	Bond    Bond
	VLANs   bool // client and server are in a VLAN each
	VLANXDP bool // the data path is loaded with --vlan-xdp
	Bridge  bool
	Back    Card // a card of its own towards the server, without a VLAN; or none
	MTU     int
	Mode    lab.Mode
	Family  lab.Family
	Event   Event
}

// Draw returns the layout of a seed. Seeds take the kernels in turn, so that any two in a row have both.
func Draw(seed uint64) Layout {
	random := rand.New(rand.NewPCG(seed, 0))

	// Most of what can go wrong needs XDP, so the cards that have it come more often, and VLANs and bridges less.
	l := Layout{
		Kernel: []string{"6.1", "6.12"}[seed%2],
		Card:   pick(random, IGB, IGB, Virtio, Virtio, VMXNet3, E1000E),
		Bond:   pick(random, NoBond, LACP, ActiveBackup),
		VLANs:  random.IntN(4) == 0,
		Bridge: random.IntN(5) == 0,
		Back:   pick(random, "", "", "", IGB, Virtio, VMXNet3, E1000E),
		MTU:    pick(random, Standard, Standard, Jumbo),
		Mode:   pick(random, lab.DR, lab.NAT, lab.TUN),
		Family: pick(random, lab.V4, lab.V6),
	}

	if l.Bond != NoBond && l.Back == l.Card { // the machine has two cards of each model
		l.Back = ""
	}

	events := []Event{PullPort, ChangeMTU}
	if l.Card == IGB || l.Card == Virtio { // the other drivers have no ethtool -L
		events = append(events, ChangeQueues)
	}
	l.Event = pick(random, events...)
	l.VLANXDP = l.VLANs && random.IntN(3) != 0

	// QEMU's vmxnet3 receives no frame over 3 KB once it has started without LRO. A change of the MTU starts it again,
	// and both balancers have turned LRO off by then. So its MTU can only fall.
	if l.Event == ChangeMTU && (l.Card == VMXNet3 || l.Back == VMXNet3) {
		l.MTU = Jumbo
	}

	return l
}

func pick[T any](random *rand.Rand, choices ...T) T {
	return choices[random.IntN(len(choices))]
}

// FinalMTU returns the MTU after the event.
func (l Layout) FinalMTU() int {
	switch {
	case l.Event != ChangeMTU:
		return l.MTU
	case l.MTU == Standard:
		return Jumbo
	default:
		return Standard
	}
}

func (l Layout) String() string {
	parts := []string{"Linux " + l.Kernel, string(l.Card)}
	if l.Bond != NoBond {
		parts = append(parts, string(l.Bond))
	}
	if l.VLANs {
		parts = append(parts, "VLANs")
	}
	if l.VLANXDP {
		parts = append(parts, "--vlan-xdp")
	}
	if l.Bridge {
		parts = append(parts, "bridge")
	}
	if l.Back != "" {
		parts = append(parts, "out by "+string(l.Back))
	}

	return fmt.Sprintf("%s, MTU %d, %s %s: %s", strings.Join(parts, ", "), l.MTU, l.Mode, l.Family, l.Event)
}
