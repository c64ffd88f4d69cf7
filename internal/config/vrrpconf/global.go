package vrrpconf

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// defaultVRRP returns keepalived's VRRP defaults.
func defaultVRRP() VRRPDefaults {
	return VRRPDefaults{
		Version:          2,
		DownTimerAdverts: 3,
		Multicast4:       netip.AddrFrom4([4]byte{224, 0, 0, 18}),
		Multicast6:       netip.MustParseAddr("ff02::12"),
		GARP: GARP{
			Delay:         5 * time.Second,
			Repeat:        5,
			LowerDelay:    5 * time.Second,
			LowerRepeat:   5,
			RefreshRepeat: 1,
		},
	}
}

func defaults(b *Builder) *VRRPDefaults { return &b.result.Defaults }

// GlobalKeywords are the keywords of VRRP in global_defs.
var GlobalKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("vrrp_version", "2 or 3; 2 by default",
		parse.Int(2, 3, func(b *Builder) *int { return &defaults(b).Version })),
	parse.Row("vrrp_strict", "allow only what the RFCs define",
		parse.Flag(func(b *Builder) *bool { return &defaults(b).Strict })),
	parse.Row("vrrp_mcast_group4", "", group4or6(func(b *Builder) *netip.Addr { return &defaults(b).Multicast4 })),
	parse.Row("vrrp_mcast_group6", "", group4or6(func(b *Builder) *netip.Addr { return &defaults(b).Multicast6 })),
	parse.Row("default_interface", "the interface for static addresses that name none",
		parse.Text(func(b *Builder) *string { return &defaults(b).Interface })),
	parse.Row("vrrp_down_timer_adverts", "1 to 100",
		parse.Int(1, 100, func(b *Builder) *int { return &defaults(b).DownTimerAdverts })),
	parse.Row("vrrp_min_garp", "send one gratuitous ARP, and no second set",
		parse.Bool(func(b *Builder) *bool { return &b.minGARP })),
	parse.Row("vrrp_garp_interval", "seconds between gratuitous ARPs",
		parse.Duration(0, parse.MaxTimer, func(b *Builder) *time.Duration { return &defaults(b).GARPInterval })),
	parse.Row("vrrp_gna_interval", "seconds between neighbour advertisements",
		parse.Duration(0, parse.MaxTimer, func(b *Builder) *time.Duration { return &defaults(b).GNAInterval })),
	parse.Row("vrrp_startup_delay vrrp_delay_after_boot", "seconds before VRRP starts",
		parse.Duration(0, parse.MaxTimer, func(b *Builder) *time.Duration { return &b.result.StartupDelay })),
	parse.Row("vrrp_skip_check_adv_addr", "", parse.Bool(func(b *Builder) *bool { return &defaults(b).SkipCheckAddr })),
	parse.Row("v3_checksum_as_v2", "of version 2.3: the default for all instances",
		parse.Bool(func(b *Builder) *bool { return &defaults(b).ChecksumAsV2 })),
	parse.Row("vrrp_check_unicast_src", "",
		parse.Flag(func(b *Builder) *bool { return &defaults(b).CheckUnicastSource })),
	parse.Row("vrrp_lower_prio_no_advert", "",
		parse.Bool(func(b *Builder) *bool { return &defaults(b).LowerPrioNoAdvert })),
	parse.Row("vrrp_higher_prio_send_advert", "",
		parse.Bool(func(b *Builder) *bool { return &defaults(b).HigherPrioSend })),
	parse.Row("vrrp_notify_priority_changes", "notify_priority_changes for all instances",
		parse.Bool(func(b *Builder) *bool { return &defaults(b).NotifyPriority })),
	parse.Row("dynamic_interfaces", "[allow_if_changes]: interfaces may appear later",
		func(b *Builder, s *syntax.Statement) {
			if len(s.Words) > 1 && s.Words[1] != "allow_if_changes" {
				b.Errorf(s, "%q: expected allow_if_changes, or nothing", s.Words[1])
			}
			defaults(b).DynamicInterfaces = true
		}),
	parse.Row("log_unknown_vrids", "", parse.Flag(func(b *Builder) *bool { return &defaults(b).LogUnknownVRIDs })),
	parse.Ignored[Builder]("vrrp_owner_ignore_adverts", "of version 2.4: use owner_ignore_adverts of an instance"),
	parse.Row("vmac_prefix", "the prefix for the names of VMAC interfaces; vrrp by default",
		parse.Text(func(b *Builder) *string { return &defaults(b).VMACPrefix })),
	parse.Row("vmac_addr_prefix", "the prefix for the names of VMACs on other interfaces than the instance's",
		parse.Text(func(b *Builder) *string { return &defaults(b).VMACAddrPrefix })),
	parse.Ignored[Builder]("vrrp_iptables vrrp_ipsets nftables nftables_priority nftables_counters nftables_ifindex",
		"Drover sets up its own nftables table for no_accept"),
	parse.Ignored[Builder]("vrrp_netlink_cmd_rcv_bufs vrrp_netlink_cmd_rcv_bufs_force "+
		"vrrp_netlink_monitor_rcv_bufs vrrp_netlink_monitor_rcv_bufs_force "+
		"vrrp_rx_bufs_policy vrrp_rx_bufs_multiplier",
		"Drover sizes its buffers itself"),
}, garpRows("vrrp_", func(b *Builder) *garpBuild { return &b.garp }))

func group4or6(at func(*Builder) *netip.Addr) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		a, ok := b.Address(s, b.Text(s))
		switch {
		case !ok:
		case !a.IsMulticast() || a.Is4() != at(b).Is4():
			b.Errorf(s, "%s: expected a multicast address of the family: it is ignored", a)
		default:
			*at(b) = a
		}
	}
}

// RootKeywords are the keywords of VRRP at the file's top level.
var RootKeywords = keyword.Table[Builder]{
	parse.Row("vrrp_instance", "a virtual router", (*Builder).readInstance),
	parse.Row("vrrp_sync_group", "instances that are MASTER together", (*Builder).readSyncGroup),
	parse.Row("vrrp_script", "a script that is run at intervals", (*Builder).readVRRPScript),
	parse.Row("vrrp_track_process", "processes that must run", (*Builder).readTrackProcess),
	parse.Row("garp_group", "interfaces on which messages are sent at intervals", (*Builder).readGARPGroup),
	parse.Row("static_ipaddress", "addresses that exist while the director runs",
		vips(func(b *Builder) *[]VIP { return &b.result.StaticAddresses }, false)),
	parse.Row("static_routes", "one route on each line, with the arguments of ip route add",
		routes(func(b *Builder) *[]Route { return &b.result.StaticRoutes })),
	parse.Row("static_rules",
		"one rule on each line, with the arguments of ip rule add",
		rules(func(b *Builder) *[]Rule { return &b.result.StaticRules })),
	parse.Row("track_group", "instances that track the interfaces of static addresses, routes and rules",
		(*Builder).readTrackGroup),
	parse.Row("interface_up_down_delays", "NAME DOWN [UP], in seconds", func(b *Builder, s *syntax.Statement) {
		parse.List(b, s, (*Builder).readDelay)
	}),
}
