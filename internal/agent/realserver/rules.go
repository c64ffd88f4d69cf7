package realserver

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// rulesTable is our nftables table. It is always replaced whole.
const rulesTable = "drover_realserver"

// rules do by nftables what our programs do on a newer kernel: they clamp the MSS, keep closed
// ports quiet, and let only packets for a VIP out of a tunnel. The record keeps the exported
// fields.
type rules struct {
	MSS4  uint32   `json:"mss4,omitempty"`
	MSS6  uint32   `json:"mss6,omitempty"`
	Quiet []uint16 `json:"quiet,omitempty"`

	vips    []netip.Addr
	tunnels []string // the devices that may deliver to the VIPs only
	clamped []string // the indexes of the interfaces on which SYNs are clamped
}

// tunnelNames returns the devices that makeDevices will own. A default device that the host has brought up is not ours.
func tunnelNames(before devices) (names []string) {
	for _, kind := range kinds {
		names = append(names, kind.link.Attrs().Name)
		if kind.existing == "" {
			continue
		}

		device, err := netlink.LinkByName(kind.existing)
		if err != nil || device.Attrs().Flags&net.FlagUp == 0 || slices.Contains(before.Raised, kind.existing) {
			names = append(names, kind.existing)
		}
	}

	return names
}

// clamp adds the Config's segment sizes to the rules.
func (r *rules) clamp(cfg Config) error {
	interfaces, err := pins.DirectorInterfaces(cfg.Interfaces)
	if err != nil {
		return err
	}

	own, err := ownAddresses(cfg.VIPs)
	if err != nil {
		return err
	}

	sizes, err := cfg.segmentSizes(interfaces, own)
	r.MSS4 = sizes.v4
	r.MSS6 = sizes.v6

	for _, i := range interfaces {
		r.clamped = append(r.clamped, strconv.Itoa(i.Index))
	}

	return err
}

// script returns the input for nft that installs the rules in one transaction, or removes them if r is nil. The
// counters of clamped SYNs and dropped resets start at the given values. The script uses the syntax of nft 0.9.
func (r *rules) script(clamped, quieted uint64) string {
	text := fmt.Sprintf("add table inet %s\ndelete table inet %[1]s\n", rulesTable)
	if r == nil {
		return text
	}

	var in, out, quiet string
	for _, vip := range r.vips {
		family := "ip"
		mss := r.MSS4
		if vip.Is6() {
			family = "ip6"
			mss = r.MSS6
		}

		in += fmt.Sprintf("%s daddr %s accept\n", family, vip)
		if len(r.Quiet) > 0 {
			quiet += quietRule(family, vip.String(), r.Quiet)
		}
		if len(r.clamped) > 0 {
			out += fmt.Sprintf("%s saddr %s tcp flags & syn == syn oif { %s } tcp option maxseg size > %d counter name clamped "+
				"tcp option maxseg size set %[4]d\n", family, vip, strings.Join(r.clamped, ", "), mss)
		}
	}

	text += fmt.Sprintf("table inet %s {\ncounter clamped { packets %d bytes 0 }\n", rulesTable, clamped)
	if len(r.tunnels) > 0 { // before connection tracking and NAT
		text += fmt.Sprintf("chain tunnels {\ntype filter hook prerouting priority -310;\n%siifname { \"%s\" } drop\n}\n",
			in, strings.Join(r.tunnels, `", "`))
	}
	if out != "" {
		text += "chain clamp {\ntype filter hook postrouting priority -150;\n" + out + "}\n"
	}
	if quiet != "" { // after NAT, which gives a container's reset the VIP as its source
		text += fmt.Sprintf("counter quieted { packets %d bytes 0 }\nchain quiet {\ntype filter hook postrouting priority 200;\n%s}\n",
			quieted, quiet)
	}

	return text + "}\n"
}

// install replaces our table with the rules, or removes it if r is nil. The counters continue.
func (r *rules) install() error {
	if r == nil && !hasRules() {
		return nil
	}

	cmd := exec.Command("nft", "-f", "-")
	cmd.Stdin = strings.NewReader(r.script(ruleCounter("clamped"), ruleCounter("quieted")))

	out, err := cmd.CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return errors.New("on this kernel, the tunnel xdp, the MSS clamp and quiet ports need nft: install nftables")
	}
	if err != nil {
		line, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
		return fmt.Errorf("change the nftables table %s: %w: %s", rulesTable, err, line)
	}

	return nil
}

// removeRules removes our table if the record says that Up installed it.
func removeRules(rec record) error {
	if rec.Rules == nil {
		return nil
	}
	return (*rules)(nil).install()
}

// hasRules reports whether our table exists. A firewall's "flush ruleset" removes it.
func hasRules() bool {
	m := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_GETTABLE, 0)
	m.AddData(&nl.Nfgenmsg{NfgenFamily: unix.NFPROTO_INET, Version: unix.NFNETLINK_V0})
	m.AddData(nl.NewRtAttr(unix.NFTA_TABLE_NAME, nl.ZeroTerminated(rulesTable)))
	_, err := m.Execute(unix.NETLINK_NETFILTER, 0)
	return err == nil
}

// ruleCounter returns the packets of a counter in our table, or 0 if there is no such counter.
func ruleCounter(name string) (count uint64) {
	out, _ := exec.Command("nft", "list", "counter", "inet", rulesTable, name).Output()
	_, rest, _ := strings.Cut(string(out), "packets ")
	_, _ = fmt.Sscan(rest, &count)
	return count
}
