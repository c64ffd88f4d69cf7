package realserver

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// Problems returns what makes the real server of the calling thread's network namespace lose or
// steal clients: ARP for a VIP, or a VIP that has left lo. Each is a sentence that ends with
// "; run: " and the command that fixes it.
func Problems(recordPath string) ([]string, error) {
	rec, err := readRecord(recordPath)
	if err != nil {
		return nil, err
	}

	vips, err := kernel{}.vips()
	if err != nil {
		return nil, err
	}

	links, err := listInterfaces()
	if err != nil {
		return nil, err
	}

	leaks, err := arpProblems(links, vips, nil)
	if err != nil {
		return nil, err
	}

	found := sentences(leaks)
	for _, vip := range difference(rec.VIPs, vips) {
		found = append(found, fmt.Sprintf("%v is no longer on lo, so its clients get no answer; run: ip address add %v dev lo",
			vip, netip.PrefixFrom(vip, vip.BitLen())))
	}

	if rec.Rules != nil && len(rec.VIPs) > 0 && !hasRules() {
		found = append(found, fmt.Sprintf("the nftables table %s is gone, so tunnels are not filtered, the MSS is not clamped and no port is quiet; "+
			"run: drover realserver up --keep --vip %v", rulesTable, rec.VIPs[0]))
	}

	more, err := exposedVIPs(vips, slices.Concat(rec.Devices.Made, rec.Devices.Raised))
	return append(found, more...), err
}

// arpLeaks are the two ways in which neighbours learn a VIP on lo from this machine.
var arpLeaks = []struct {
	sysctl string
	safe   []int  // the first is the recommended value
	effect string // a format that takes the VIPs and the interfaces
}{
	// 3 hides only addresses of scope host, and 4 to 7 are reserved: the kernel answers.
	{"arp_ignore", []int{1, 2, 8}, "this server answers ARP for %s on %s, so clients can bypass the director"},
	{"arp_announce", []int{2}, "this server's ARP requests can announce %s on %s, so clients can bypass the director"},
}

// unfiltered returns the IPv4 VIPs that the rules let a device give away: in its answers, or else in its requests.
func unfiltered(vips []netip.Addr, rules firewall.ARPRules, device string, inAnswers bool) (exposed []string) {
	for _, vip := range vips {
		if answers, requests := rules.Hide(vip, device); vip.Is4() && !requests && (!inAnswers || !answers) {
			exposed = append(exposed, vip.String())
		}
	}
	return exposed
}

func arpProblems(links []iface, vips []netip.Addr, rules firewall.ARPRules) ([]Leak, error) {
	var found []Leak
	interfaces := arpInterfaces(links)

	if !slices.ContainsFunc(vips, netip.Addr.Is4) {
		return nil, nil
	}

	for _, leak := range arpLeaks {
		var where, exposed []string
		answers := leak.sysctl == "arp_ignore"
		settings := []string{fmt.Sprintf("net.ipv4.conf.all.%s=%d", leak.sysctl, leak.safe[0])}

		all, err := interfaceSysctl("all", leak.sysctl)
		if err != nil {
			return nil, err
		}

		for _, name := range interfaces {
			own, err := interfaceSysctl(name, leak.sysctl)
			if errors.Is(err, fs.ErrNotExist) { // the interface has just gone
				continue
			} else if err != nil {
				return nil, err
			}

			open := unfiltered(vips, rules, name, answers)
			if len(open) == 0 || slices.Contains(leak.safe, max(all, own)) {
				continue
			}

			exposed = append(exposed, slices.DeleteFunc(open, func(vip string) bool {
				return slices.Contains(exposed, vip)
			})...)
			where = append(where, name)

			if own > leak.safe[0] { // it would win over "all"
				settings = append(settings, fmt.Sprintf("net/ipv4/conf/%s/%s=%d", name, leak.sysctl, leak.safe[0]))
			}
		}

		if len(where) > 0 {
			l := Leak{VIPs: strings.Join(exposed, ", "), Interfaces: strings.Join(where, ", "), Answers: answers}
			l.Fix = SysctlCommand(settings)
			l.Settings = settings
			l.what = fmt.Sprintf(leak.effect, l.VIPs, l.Interfaces)
			found = append(found, l)
		}
	}

	return found, nil
}

// arpInterfaces returns the interfaces that are up, speak ARP, and have an IPv4 address. The ports
// of a bridge have none.
func arpInterfaces(links []iface) (names []string) {
	for _, link := range links {
		hasIPv4 := slices.ContainsFunc(link.addresses, func(a netlink.Addr) bool { return a.IP.To4() != nil })
		if link.Flags&net.FlagUp != 0 && link.RawFlags&(unix.IFF_LOOPBACK|unix.IFF_NOARP) == 0 && hasIPv4 {
			names = append(names, link.Name)
		}
	}

	return names
}

func interfaceSysctl(device, name string) (int, error) {
	text, err := kernel{}.sysctl("net/ipv4/conf/" + device + "/" + name)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(text)
}
