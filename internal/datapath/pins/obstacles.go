package pins

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// Advice says what keeps an interface at TC, and how it can get XDP.
type Advice struct {
	Detail   string   // the driver's own message, and the settings that it objects to
	Commands []string // the commands that change these settings
	Then     Hook     // the hook to ask for afterwards, Auto or XDP; empty if the interface can't get XDP
}

// Remedy returns the commands that give the interface XDP, if any can. attach holds the words of the last command.
func (a Advice) Remedy(attach ...string) []string {
	if a.Then == "" {
		return nil
	}
	return append(slices.Clone(a.Commands), shell.Quote(attach...))
}

// An obstacle is a setting with which a driver runs no XDP.
type obstacle struct{ what, command string }

// noXDPAtAll is part of the kernel's message about a driver without XDP (dev_xdp_attach).
const noXDPAtAll = "does not support XDP"

// Advise explains why an interface uses TC. driverSaid is the Said of its RefusalError, if there was one.
func (d *Devices) Advise(index int, why Reason, driverSaid string) Advice {
	advice := d.advise(index, why, driverSaid, d.Choose)
	if advice.Then == "" || !d.CarriesVLANs(index) {
		return advice
	}

	for _, card := range d.Cards(index) {
		advice.Commands = append(advice.Commands, shell.Quote("ethtool", "-K", card.Attrs().Name, "rxvlan", "off"))
	}
	advice.Then = XDP
	return advice
}

// AdviseTrunk is Advise for a trunk on which XDP may read tags.
func (d *Devices) AdviseTrunk(index int, why Reason, driverSaid string) Advice {
	return d.advise(index, why, driverSaid, d.ChooseForTrunk)
}

func (d *Devices) advise(index int, why Reason, driverSaid string, choose func(index int) Reason) Advice {
	if why.RunsXDP() || !d.IsPhysical(index) {
		return Advice{}
	}

	var advice Advice
	var details []string
	if why == DriverRefused && driverSaid != "" {
		details = append(details, driverSaid)
	}

	// The settings may have changed since the hook was chosen.
	current := choose(index)
	obstacles := d.obstacles(index, why == DriverRefused)
	for _, o := range obstacles {
		details = append(details, o.what)
		advice.Commands = append(advice.Commands, o.command)
	}
	advice.Detail = strings.Join(details, "; ")

	switch {
	case strings.Contains(driverSaid, noXDPAtAll):
		return Advice{Detail: driverSaid}
	case current == DriverLacksXDP && len(obstacles) == 0:
		return Advice{}
	case current == DriverLacksXDP && d.hasDriver(index, driverGVE): // its queue format has none, however few queues
		return Advice{}
	case current == DriverUnsafe:
		advice.Then = XDP
	default:
		advice.Then = Auto
	}
	return advice
}

// obstacles returns the settings of an interface that its drivers are known to object to. Many
// drivers refuse with a bare errno. After a refusal, it therefore also returns the settings that
// most drivers object to.
func (d *Devices) obstacles(index int, refused bool) (found []obstacle) {
	const usualMTU = 1500
	a := d.ByIndex[index].Attrs()

	mtu := a.MTU
	if d.hasDriver(index, driverMLX5, driverENA) || d.isLargeVirtio(index) {
		mtu = singleBufferMTU()
	} else if refused {
		mtu = usualMTU
	}
	if a.MTU > mtu {
		command := shell.Quote("ip", "link", "set", a.Name, "mtu", fmt.Sprint(mtu))
		found = append(found, obstacle{fmt.Sprintf("its MTU is above %d", mtu), command})
	}

	for _, card := range d.Cards(index) {
		name := card.Attrs().Name
		if on, _ := d.settings.LRO(name); on && refused { // a card that does not say is no obstacle
			found = append(found, obstacle{name + " has LRO on", shell.Quote("ethtool", "-K", name, "lro", "off")})
		}

		switch d.driverOf(card) {
		case driverENA, driverGVE:
			found = append(found, d.queueObstacles(name)...)
		case driverIXGBE:
			found = append(found, d.ixgbeObstacles(card)...)
		}
	}
	return found
}

// queueObstacles returns an obstacle if a card uses more than half of its queues.
func (d *Devices) queueObstacles(name string) []obstacle {
	most, current, err := d.settings.Channels(name)
	if err != nil {
		return nil
	}

	var words []string
	for _, kind := range []struct {
		name          string
		most, current uint32
	}{{"rx", most.RX, current.RX}, {"tx", most.TX, current.TX}, {"combined", most.Combined, current.Combined}} {
		if half := kind.most / 2; kind.current > half && half > 0 {
			words = append(words, kind.name, fmt.Sprint(half))
		}
	}
	if len(words) == 0 {
		return nil
	}

	command := shell.Quote(slices.Concat([]string{"ethtool", "-L", name}, words)...)
	return []obstacle{{"XDP needs half of the queues of " + name, command}}
}

func (d *Devices) ixgbeObstacles(card netlink.Link) (found []obstacle) {
	functions := filepath.Join(d.busFolder(card), "sriov_numvfs")
	count, err := os.ReadFile(functions)
	if err == nil && strings.TrimSpace(string(count)) != "0" {
		found = append(found, obstacle{card.Attrs().Name + " has SR-IOV on", "echo 0 > " + shell.Quote(functions)})
	}

	if cpus, err := d.settings.PossibleCPUs(); err == nil && cpus > ixgbeCPUs {
		what := fmt.Sprintf("the kernel allows for more than %d CPUs", ixgbeCPUs)
		found = append(found, obstacle{what, fmt.Sprintf("# boot with nr_cpus=%d", ixgbeCPUs)})
	}
	return found
}
