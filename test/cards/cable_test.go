//go:build kernel61

package cards

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// models has the fourth byte of the MACs that test/machine/cards.sh gives. The cable's number and the end's follow.
var models = map[Card]byte{Virtio: 1, E1000E: 2, IGB: 3, VMXNet3: 4}

// A cable joins a director's card to a port of the switch. Both have the cable's name.
type cable struct {
	name   string
	number byte
}

// takeCable moves the ends of a free cable into a director and the switch. When the test ends, the cable is as new.
func takeCable(n links.Nodes, card Card, director, name string) cable {
	n.Helper()
	free := must.Get(netlink.LinkList())

	for number := range byte(16) {
		prefix := fmt.Sprintf("02:d0:01:%02x:%02x:", models[card], number)
		near := withMAC(free, prefix+"01")
		far := withMAC(free, prefix+"02")
		if near == nil || far == nil {
			continue
		}

		moveCard(n, near, director, name)
		moveCard(n, far, "switch", name)
		return cable{name: name, number: number}
	}

	n.Fatalf("no %s card is left: add one to run.sh", card)
	return cable{}
}

func withMAC(all []netlink.Link, mac string) netlink.Link {
	for _, link := range all {
		if link.Attrs().HardwareAddr.String() == mac {
			return link
		}
	}
	return nil
}

func moveCard(n links.Nodes, card netlink.Link, node, name string) {
	n.Helper()
	device := must.Get(filepath.EvalSymlinks("/sys/class/net/" + card.Attrs().Name + "/device"))
	driver := must.Get(filepath.EvalSymlinks(device + "/driver"))

	// A driver that starts again forgets all settings, and its new interface appears in the machine's own namespace.
	n.Cleanup(func() {
		must.NoError(n.T, os.WriteFile(driver+"/unbind", []byte(filepath.Base(device)), 0))
		must.NoError(n.T, os.WriteFile(driver+"/bind", []byte(filepath.Base(device)), 0))
	})

	target := must.Get(netns.GetFromName(n.Prefix + node))
	defer target.Close()
	must.NoError(n.T, netlink.LinkSetName(card, name))
	must.NoError(n.T, netlink.LinkSetNsFd(card, int(target)))
}

// pull takes the carrier from both ends, until plug or the end of the test.
func (c cable) pull(t *testing.T) {
	t.Helper()
	t.Cleanup(func() { c.plug(t) })
	c.setLink(t, "off")
}

func (c cable) plug(t *testing.T) {
	t.Helper()
	c.setLink(t, "on")
}

func (c cable) setLink(t *testing.T, state string) {
	t.Helper()
	for _, end := range []string{"card", "peer"} {
		_, err := fmt.Fprintf(monitor(), "set_link %s%d %s\n", end, c.number, state)
		must.NoError(t, err)
	}
}

// monitor returns QEMU's monitor.
var monitor = sync.OnceValue(func() *os.File {
	for _, file := range must.Get(filepath.Glob("/sys/class/virtio-ports/*/name")) {
		if strings.TrimSpace(string(must.Get(os.ReadFile(file)))) != "monitor" {
			continue
		}

		port := must.Get(os.OpenFile("/dev/"+filepath.Base(filepath.Dir(file)), os.O_RDWR, 0))
		go printErrors(port)
		return port
	}

	panic("the machine has no monitor: start the tests with run.sh")
})

// printErrors reads all that the monitor prints, which would block otherwise.
func printErrors(port *os.File) {
	for lines := bufio.NewScanner(port); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "Error") {
			fmt.Println("QEMU:", lines.Text())
		}
	}
}
