package announce

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// A Service is a virtual service whose packets pass the no_accept Filter, so that real servers and clients on this host
// keep working.
type Service struct {
	Addr     netip.AddrPort // port 0 means all ports
	Protocol string         // such as "tcp" or "udp"
	// Restricted lets only the clients in Allow pass. The service must have a port.
	Restricted bool
	Allow      []netip.Prefix
}

// restriction returns the rule that drops the packets of a restricted service's other clients.
func (s Service) restriction() string {
	family, except := "ip", ""
	if s.Addr.Addr().Is6() {
		family = "ip6"
	}
	if len(s.Allow) > 0 {
		except = fmt.Sprintf(" %s saddr != { %s }",
			family, strings.ReplaceAll(strings.Trim(fmt.Sprint(s.Allow), "[]"), " ", ", "))
	}

	return fmt.Sprintf("\t\t%s daddr %s %s dport %d%s drop\n", family, s.Addr.Addr(), s.Protocol, s.Addr.Port(), except)
}

// A Filter implements keepalived's no_accept and strict mode: it drops packets to and from the VIPs of a MASTER that is
// not the VRRP address owner (RFC 9568, Section 6.4.3). The traffic of the listed virtual services still passes.
type Filter struct {
	Addresses []Address
	Services  []Service
}

// filterTable is the nftables table with our rules. It is always replaced whole, which also removes
// what a killed process left behind.
const filterTable = "drover_vrrp"

// rules returns the nft script that installs the filter in one transaction.
func (b *Filter) rules() string {
	var out strings.Builder
	fmt.Fprintf(&out, "add table inet %s\ndelete table inet %s\n", filterTable, filterTable)

	if len(b.Addresses) == 0 {
		return out.String()
	}

	sets := []*nftSet{
		{name: "vips", kind: "ipv4_addr"},
		{name: "vips6", kind: "ipv6_addr"},
		{name: "link_local", kind: "ipv6_addr . ifname"},
		// Avoid port ranges: they must not overlap, and nft 1.0.6 compiles them to rules that new kernels refuse.
		{name: "served", kind: "ipv4_addr . inet_proto . inet_service"},
		{name: "served6", kind: "ipv6_addr . inet_proto . inet_service"},
		{name: "all_ports", kind: "ipv4_addr . inet_proto"},
		{name: "all_ports6", kind: "ipv6_addr . inet_proto"},
	}

	for _, a := range b.Addresses {
		switch addr := a.Prefix.Addr(); {
		case addr.Is4():
			sets[0].add(addr.String())
		case addr.IsLinkLocalUnicast():
			sets[2].add(fmt.Sprintf("%s . %s", addr, nftInterface(a.Device)))
		default:
			sets[1].add(addr.String())
		}
	}

	restrictions := map[string]string{} // during a reload a service comes twice, and the later one counts
	for _, s := range b.Services {
		if s.Restricted {
			restrictions[s.Protocol+s.Addr.String()] = s.restriction()
		}

		onePort, allPorts := sets[3], sets[5]
		if s.Addr.Addr().Is6() {
			onePort, allPorts = sets[4], sets[6]
		}

		if s.Addr.Port() == 0 {
			allPorts.add(fmt.Sprintf("%s . %s", s.Addr.Addr(), s.Protocol))
		} else {
			onePort.add(fmt.Sprintf("%s . %s . %d", s.Addr.Addr(), s.Protocol, s.Addr.Port()))
		}
	}

	fmt.Fprintf(&out, "table inet %s {\n", filterTable)
	for _, s := range sets {
		out.WriteString(s.text())
	}

	fmt.Fprintf(&out, "\tchain clients {\n%s\t}\n", strings.Join(slices.Sorted(maps.Values(restrictions)), ""))
	out.WriteString(filterChains + "}\n")
	return out.String()
}

// nftInterface quotes an interface's name for nft. Its strings have no escapes, except that a final *
// is a wildcard unless a backslash precedes it. They can't hold a double quote: nft refuses such a
// name.
func nftInterface(name string) string {
	if strings.Contains(name, `"`) {
		return strconv.Quote(name)
	}

	if start, found := strings.CutSuffix(name, "*"); found {
		name = start + `\*`
	}

	return `"` + name + `"`
}

// An nftSet is a named nftables set with its elements.
type nftSet struct {
	name, kind string
	elements   []string
}

func (s *nftSet) add(element string) {
	s.elements = append(s.elements, element)
}

func (s *nftSet) text() string {
	text := "\tset " + s.name + " { type " + s.kind + ";"
	if len(s.elements) > 0 {
		text += " elements = { " + strings.Join(slices.Compact(slices.Sorted(slices.Values(s.elements))), ", ") + " };"
	}
	return text + " }\n"
}

// filterChains holds the nftables chains. Like keepalived's, they run just before the standard
// filter priority, so other firewalls can still drop a packet that we accept. The services need the
// ICMP errors of path MTU discovery.
const filterChains = `	chain in {
		type filter hook input priority filter - 1; policy accept;
		icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
		icmp type destination-unreachable icmp code frag-needed accept
		icmpv6 type packet-too-big accept
		jump clients
		ip daddr . meta l4proto . th dport @served accept
		ip daddr . meta l4proto @all_ports accept
		ip6 daddr . meta l4proto . th dport @served6 accept
		ip6 daddr . meta l4proto @all_ports6 accept
		iifname "lo" ip saddr . meta l4proto . th sport @served accept
		iifname "lo" ip saddr . meta l4proto @all_ports accept
		iifname "lo" ip6 saddr . meta l4proto . th sport @served6 accept
		iifname "lo" ip6 saddr . meta l4proto @all_ports6 accept
		ip daddr @vips drop
		ip6 daddr @vips6 drop
		ip6 daddr . iifname @link_local drop
	}
	chain out {
		type filter hook output priority filter - 1; policy accept;
		icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
		ip saddr . meta l4proto . th sport @served accept
		ip saddr . meta l4proto @all_ports accept
		ip6 saddr . meta l4proto . th sport @served6 accept
		ip6 saddr . meta l4proto @all_ports6 accept
		ip daddr . meta l4proto . th dport @served accept
		ip daddr . meta l4proto @all_ports accept
		ip6 daddr . meta l4proto . th dport @served6 accept
		ip6 daddr . meta l4proto @all_ports6 accept
		ip saddr @vips drop
		ip6 saddr @vips6 drop
		ip6 saddr . oifname @link_local drop
	}
`

// SetFilter replaces the nftables rules for no_accept. A filter without addresses removes them.
func (*Host) SetFilter(b *Filter) error {
	cmd := exec.Command("nft", "-f", "-")
	cmd.Stdin = strings.NewReader(b.rules())

	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}

	text, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	if len(b.Addresses) == 0 {
		if errors.Is(err, exec.ErrNotFound) || strings.Contains(text, "not supported") {
			return nil // without nftables, there is nothing to remove
		}
		return fmt.Errorf("no_accept: can't remove its rules: nft: %w: %s", err, text)
	}

	return fmt.Errorf("no_accept: can't block packets to the addresses: nft: %w: %s", err, text)
}

// LacksFilter implements Kernel. It asks the kernel for our table by netlink, because running nft
// every second costs too much.
func (*Host) LacksFilter() bool {
	m := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_GETTABLE, 0)
	m.AddData(&nl.Nfgenmsg{NfgenFamily: unix.NFPROTO_INET, Version: unix.NFNETLINK_V0})
	m.AddData(nl.NewRtAttr(unix.NFTA_TABLE_NAME, nl.ZeroTerminated(filterTable)))
	_, err := m.Execute(unix.NETLINK_NETFILTER, 0)
	return errors.Is(err, unix.ENOENT)
}

// filterFor returns the filter that covers the VIPs of these virtual routers, where they have no_accept. Its rules are
// sorted, so they depend neither on the order of the routers nor on repetitions.
func filterFor(routers []*Resources) *Filter {
	var f Filter
	for _, r := range routers {
		if r.NoAccept {
			f.Addresses = append(f.Addresses, r.Addresses...)
			f.Services = append(f.Services, r.Services...)
		}
	}

	return &f
}

// setFilter installs the nftables rules that block packets to no_accept VIPs, unless the same rules
// are installed already. It restores them if a reload of the host's firewall has deleted them.
func (k *Manager) setFilter(f *Filter, now time.Time) {
	var err error
	if text := f.rules(); text != k.filterRules || len(f.Addresses) > 0 && k.options.Kernel.LacksFilter() {
		err = k.options.Kernel.SetFilter(f)
		if err == nil {
			k.filterRules = text
		}
	}

	k.record(&k.filterFailure, "", err, now)
}
