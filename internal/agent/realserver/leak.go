package realserver

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// A Leak is a way in which neighbours learn a VIP from this machine instead of the director.
type Leak struct {
	VIPs, Interfaces string
	Answers          bool     // it answers ARP requests; otherwise its own requests give the VIP away
	Fix              string   // a command
	Settings         []string // the NAME=VALUE pairs that Fix sets, if it is a sysctl command
	what             string
}

func sentences(leaks []Leak) (all []string) {
	for _, l := range leaks {
		all = append(all, l.what+"; run: "+l.Fix)
	}
	return all
}

// A LeakFinder finds leaks. It keeps the firewall's ARP rules for a while, because reading them
// runs a program. After a search without a leak it pauses, because each director asks each second. The zero value is ready to use, also concurrently.
type LeakFinder struct {
	mu    sync.Mutex // protects the fields below
	rules firewall.ARPRules
	read  time.Time

	clean   []netip.Addr // the VIPs of the last search, if that found no leak
	cleanAt time.Time
}

// Leaks returns the ways in which this machine exposes any of the VIPs by ARP, whether or not Drover set them up.
func (f *LeakFinder) Leaks(vips []netip.Addr) ([]Leak, error) {
	if f.wasClean(vips) {
		return nil, nil
	}

	found, err := leaksDespite(nil, vips)
	if err != nil {
		return found, err
	}

	if len(found) == 0 {
		f.noteClean(vips)
		return nil, nil
	}

	if rules := f.arpRules(); len(rules) > 0 {
		return leaksDespite(rules, vips)
	}

	return found, nil
}

func (f *LeakFinder) wasClean(vips []netip.Addr) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	return slices.Equal(vips, f.clean) && !sleep.Elapsed(f.cleanAt, time.Now(), sleep.Slow)
}

func (f *LeakFinder) noteClean(vips []netip.Addr) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.clean = slices.Clone(vips)
	f.cleanAt = time.Now()
}

func (f *LeakFinder) arpRules() firewall.ARPRules {
	const keep, timeout = 15 * time.Second, 3 * time.Second

	f.mu.Lock()
	defer f.mu.Unlock()

	if time.Since(f.read) > keep {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()

		rules := firewall.ReadARP(ctx)
		if ctx.Err() == nil { // a busy machine keeps the last ones
			f.rules = rules
		}

		f.read = time.Now()
	}

	return f.rules
}

func leaksDespite(rules firewall.ARPRules, vips []netip.Addr) ([]Leak, error) {
	links, err := listInterfaces()
	if err != nil {
		return nil, err
	}

	hidden, exposed := locate(links, vips, nil)
	for _, vip := range vips { // ARP treats a VIP from "ip route add local" like one on lo
		has := func(link iface) bool {
			return slices.ContainsFunc(link.addresses, func(a netlink.Addr) bool { return a.IP.Equal(vip.AsSlice()) })
		}
		if vip.Is4() && !slices.Contains(hidden, vip) && !slices.ContainsFunc(links, has) && rtnl.IsLocal(vip) {
			hidden = append(hidden, vip)
		}
	}

	exposed = slices.DeleteFunc(exposed, func(l Leak) bool {
		vip := netip.MustParseAddr(l.VIPs) // locate names one
		filtered, _ := rules.Hide(vip, l.Interfaces)
		if filtered && !slices.Contains(hidden, vip) { // requests may still give it away
			hidden = append(hidden, vip)
		}
		return filtered
	})

	leaks, err := arpProblems(links, hidden, rules)
	return append(exposed, leaks...), err
}

// Exposed returns a sentence with a cure for each VIP that is on an interface that uses ARP, which Up can't hide. It
// returns none if it can't list the interfaces.
func Exposed(vips []netip.Addr) []string {
	found, _ := exposedVIPs(vips, nil)
	return found
}

// exposedVIPs returns one sentence for each VIP on an interface that uses ARP. It skips Drover's
// tunnel devices, which the argument ours names.
func exposedVIPs(vips []netip.Addr, ours []string) ([]string, error) {
	links, err := listInterfaces()
	_, exposed := locate(links, vips, ours)
	return sentences(exposed), err
}

// locate finds the VIPs on this machine. A VIP is hidden if it is on an interface without ARP, such as lo, or on one of
// Drover's tunnel devices (ours). On any other interface it is exposed, and no sysctl can hide it.
func locate(links []iface, vips []netip.Addr, ours []string) (hidden []netip.Addr, exposed []Leak) {
	for _, link := range links {
		name := link.Name
		for _, a := range link.addresses {
			ip, _ := netip.AddrFromSlice(a.IP)
			ip = ip.Unmap()
			switch {
			case !slices.Contains(vips, ip):

			case link.RawFlags&(unix.IFF_LOOPBACK|unix.IFF_NOARP) == 0 && !slices.Contains(ours, name):
				exposed = append(exposed, Leak{
					VIPs:       ip.String(),
					Interfaces: name,
					Answers:    true,
					Fix:        fmt.Sprintf("ip address delete %v dev %s", a.IPNet, shell.Quote(name)),
					what:       fmt.Sprintf("%v is on %s too: this machine answers ARP for it, and takes the director's clients away", ip, name),
				})

			case !slices.Contains(hidden, ip):
				hidden = append(hidden, ip)
			}
		}
	}

	if len(exposed) > 0 && pins.HasDirector() { // a server that is a director too has to answer
		exposed = nil
	}

	return hidden, exposed
}

// SysctlCommand returns the shell command that applies settings of the form NAME=VALUE.
func SysctlCommand(settings []string) string {
	command := "sysctl -w"
	for _, setting := range settings {
		at := strings.LastIndexByte(setting, '=')
		command += " " + shell.Quote(setting[:at]) + setting[at:]
	}
	return command
}
