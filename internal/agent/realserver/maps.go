package realserver

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// fill writes a Config to the maps. It adds new entries before it deletes old ones, so that packets never miss an entry
// that stays.
func fill(maps *serverMaps, cfg Config, own []netip.Addr, sizes limits) error {
	settings := serverLimits{Mss4: sizes.v4, Mss6: sizes.v6}
	if len(cfg.Sources) > 0 {
		settings.CheckSources = 1
	} else {
		// The program must stop checking sources before their list is emptied.
		if err := maps.Settings.Put(uint32(0), settings); err != nil {
			return fmt.Errorf("write the settings: %w", err)
		}
	}

	return errors.Join(
		setKeys(maps.Sources, keysOf(cfg.Sources)),
		setKeys(maps.GuePorts, cfg.Ports),
		setKeys(maps.Quiet, cfg.QuietPorts),
		setKeys(maps.Own, keysOf(own)),
		setKeys(maps.Vips, keysOf(cfg.VIPs)),
		maps.Settings.Put(uint32(0), settings),
	)
}

// keysOf converts addresses to map keys: 16 bytes, with IPv4 as ::ffff:a.b.c.d.
func keysOf(addrs []netip.Addr) [][16]byte {
	var keys [][16]byte
	for _, a := range addrs {
		keys = append(keys, a.As16())
	}
	return keys
}

// setKeys makes a map hold exactly the given keys.
func setKeys[K comparable](m *ebpf.Map, keys []K) error {
	wanted := map[K]bool{}
	for _, key := range keys {
		wanted[key] = true
		if err := m.Put(key, uint8(1)); err != nil {
			return fmt.Errorf("fill a map: %w", err)
		}
	}

	var old []K
	var key K
	var value uint8
	entries := m.Iterate()
	for entries.Next(&key, &value) {
		if !wanted[key] {
			old = append(old, key)
		}
	}

	if err := entries.Err(); err != nil {
		return fmt.Errorf("read a map: %w", err)
	}

	for _, key := range old {
		if err := m.Delete(key); err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
			return fmt.Errorf("clean a map up: %w", err)
		}
	}

	return nil
}

// ownAddresses returns the addresses that tunnels can end at: all of the machine's global addresses except the VIPs.
func ownAddresses(vips []netip.Addr) ([]netip.Addr, error) {
	addrs, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list the addresses: %w", err)
	}

	vip := map[netip.Addr]bool{}
	for _, a := range vips {
		vip[a] = true
	}

	var own []netip.Addr
	for _, a := range addrs {
		addr, ok := netip.AddrFromSlice(a.IP)
		addr = addr.Unmap()
		if ok && addr.IsGlobalUnicast() && !vip[addr] {
			own = append(own, addr)
		}
	}

	if len(own) == 0 {
		return nil, errors.New("this machine has no address besides the VIPs, so no tunnel can reach it")
	}

	return own, nil
}

// Counter counts the incoming packets that got one verdict for one reason. Each packet is in
// exactly one counter. Packets whose MSS was clamped are counted separately.
type Counter struct {
	Name    string `json:"name"`
	Verdict string `json:"verdict"` // decap | pass | hold | drop
	Help    string `json:"help"`
	Value   uint64 `json:"value"`
}

// counters describes every outcome, in the order in which they are shown.
var counters = []struct {
	outcome serverOutcome
	Counter
}{
	{serverOutcomeOUTCOME_DECAP_IPIP, Counter{Name: "ipip", Verdict: "decap", Help: "taken out of IPIP"}},
	{serverOutcomeOUTCOME_DECAP_GUE, Counter{Name: "gue", Verdict: "decap", Help: "taken out of GUE"}},
	{serverOutcomeOUTCOME_DECAP_GRE, Counter{Name: "gre", Verdict: "decap", Help: "taken out of GRE"}},
	{serverOutcomeOUTCOME_PASS_OTHER, Counter{Name: "other", Verdict: "pass", Help: "not a tunnel packet"}},
	{serverOutcomeOUTCOME_PASS_NOT_OURS, Counter{
		Name:    "not_ours",
		Verdict: "pass",
		Help:    "a tunnel packet for an address that is not this server's",
	}},
	{serverOutcomeOUTCOME_PASS_NOT_VIP, Counter{
		Name:    "not_vip",
		Verdict: "pass",
		Help:    "the packet inside is for no VIP of this server",
	}},
	{serverOutcomeOUTCOME_PASS_FRAGMENT, Counter{
		Name:    "fragment",
		Verdict: "pass",
		Help:    "a fragment that is not known to be for a VIP",
	}},
	{serverOutcomeOUTCOME_PASS_OPTIONS, Counter{
		Name:    "options",
		Verdict: "pass",
		Help:    "GUE or GRE options that no director sends",
	}},
	{serverOutcomeOUTCOME_PASS_MALFORMED, Counter{
		Name:    "malformed",
		Verdict: "pass",
		Help:    "wrong lengths: the host refuses them",
	}},
	{serverOutcomeOUTCOME_HOLD_FRAGMENT, Counter{
		Name:    "reassembly",
		Verdict: "hold",
		Help:    "a fragment, kept until its tunnel packet is whole",
	}},
	{serverOutcomeOUTCOME_DROP_REASSEMBLY, Counter{
		Name:    "too_long",
		Verdict: "drop",
		Help:    "the kernel had no room for the reassembled packet",
	}},
	{serverOutcomeOUTCOME_DROP_SOURCE, Counter{
		Name:    "source",
		Verdict: "drop",
		Help:    "the sender of the tunnel is not in the list",
	}},
	{serverOutcomeOUTCOME_DROP_CHECKSUM, Counter{
		Name:    "checksum",
		Verdict: "drop",
		Help:    "wrong checksum of UDP or GRE",
	}},
	{serverOutcomeOUTCOME_DROP_ECN, Counter{
		Name:    "ecn",
		Verdict: "drop",
		Help:    "congestion was marked, but the packet inside can't carry the mark (RFC 6040)",
	}},
	{serverOutcomeOUTCOME_DROP_INTERNAL, Counter{
		Name:    "internal",
		Verdict: "drop",
		Help:    "a bug in Drover: please report it",
	}},
}

// readCounters returns the packet counter of each outcome, summed over all CPUs.
func readCounters(maps *serverMaps) ([]Counter, error) {
	all := make([]Counter, 0, len(counters))
	for _, described := range counters {
		c := described.Counter

		// In the enum, OUTCOMES ends the rows of the first map. The later outcomes are in a second map,
		// whose row 0 is HOLD_FRAGMENT.
		m := maps.Outcomes
		row := described.outcome
		if row > serverOutcomeOUTCOMES {
			m = maps.MoreOutcomes
			row -= serverOutcomeOUTCOME_HOLD_FRAGMENT
		}

		if m == nil { // an older version is attached
			continue
		}

		var err error
		if c.Value, err = sum(m, uint32(row)); err != nil {
			return nil, err
		}

		all = append(all, c)
	}

	return all, nil
}

func sum(m *ebpf.Map, row uint32) (total uint64, err error) {
	var each []uint64
	if err := m.Lookup(row, &each); err != nil {
		return 0, fmt.Errorf("read the counters: %w", err)
	}

	for _, n := range each {
		total += n
	}

	return total, nil
}
