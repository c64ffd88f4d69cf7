package vrrpconf

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// An instanceBuild is a VRRP instance that is still being parsed. A nil pointer means the default.
type instanceBuild struct {
	Instance

	version          *int
	priority         *int
	advert           *time.Duration
	downTimerAdverts *int
	garp             garpBuild

	strict        *bool
	accept        *bool
	lowerNoAdvert *bool
	higherSend    *bool
	skipCheckAddr *bool
	checksumAsV2  *bool
	smtpAlert     *bool

	auth               Authentication
	authSet            bool              // the block has auth_type
	unicastSet         bool              // the block has a keyword for unicast
	xmitBase           bool              // vmac_xmit_base
	multicastStatement *syntax.Statement // mcast_dst_ip
}

var instanceKeywords = slices.Concat(
	keyword.Table[Builder]{
		parse.Row("state", "MASTER or BACKUP", (*Builder).readState),
		parse.Row("interface", "interface for adverts; optional with unicast_peer and unicast_src_ip",
			func(b *Builder, s *syntax.Statement) {
				if name := b.Text(s); name != "" {
					b.instance.Interface = name
					b.usesInterface(s, name)
				}
			}),
		parse.Row("virtual_router_id", "1 to 255",
			parse.Int(1, 255, func(b *Builder) *int { return &b.instance.VRID })),
		parse.Row("priority", "1 to 255; 255 for the owner of the addresses; 100 by default",
			parse.OptionalInt(1, 255, func(b *Builder) **int { return &b.instance.priority })),
		parse.Row("advert_int", "seconds; 1 by default",
			parse.OptionalDuration(10*time.Millisecond, 255*time.Second, func(b *Builder) **time.Duration {
				return &b.instance.advert
			})),
		parse.Row("version", "2 or 3; IPv6 needs 3",
			parse.OptionalInt(2, 3, func(b *Builder) **int { return &b.instance.version })),
		parse.Row("authentication", "auth_type and auth_pass, only for version 2",
			func(b *Builder, s *syntax.Statement) {
				parse.Block(b, "authentication", authenticationKeywords, s)
			}),
		parse.Row("virtual_ipaddress", "the addresses", vips(func(b *Builder) *[]VIP { return &b.instance.VIPs }, true)),
		parse.Ignored[Builder]("dpdk_interface", "DPVS's; the VIPs go on the instance's interface"),
		parse.Row("virtual_ipaddress_excluded", "further addresses, which are not in the adverts",
			vips(func(b *Builder) *[]VIP { return &b.instance.Excluded }, false)),
		parse.Row("virtual_routes", "one route on each line, with the arguments of ip route add",
			routes(func(b *Builder) *[]Route { return &b.instance.Routes })),
		parse.Row("virtual_rules",
			"one rule on each line, with the arguments of ip rule add",
			rules(func(b *Builder) *[]Rule { return &b.instance.Rules })),
		parse.Row("nopreempt", "don't take over from a MASTER of lower priority",
			func(b *Builder, _ *syntax.Statement) {
				b.instance.NoPreempt = true
			}),
		parse.Row("preempt", "the default", func(b *Builder, _ *syntax.Statement) { b.instance.NoPreempt = false }),
		parse.Row("preempt_delay", "seconds before taking over from a lower priority, 1000 at most",
			parse.Duration(0, 1000*time.Second, func(b *Builder) *time.Duration { return &b.instance.PreemptDelay })),
		parse.Row("down_timer_adverts", "advert intervals until a backup takes over; 3 by default",
			parse.OptionalInt(1, 100, func(b *Builder) **int { return &b.instance.downTimerAdverts })),
		parse.Row("strict_mode", "as vrrp_strict, of this instance",
			parse.OptionalBool(func(b *Builder) **bool { return &b.instance.strict })),
		parse.Row("accept", "the host accepts packets to the addresses; the default, except in strict mode",
			accepts(true)),
		parse.Row("no_accept", "the host drops packets to the addresses, unless the priority is 255", accepts(false)),
		parse.Row("lower_prio_no_advert",
			"send no advert in answer to one of lower priority; gratuitous ARP and notify_master_rx_lower_pri go on",
			parse.OptionalBool(func(b *Builder) **bool { return &b.instance.lowerNoAdvert })),
		parse.Row("higher_prio_send_advert",
			"send one more advert before stepping down; always done without vrrp_strict",
			parse.OptionalBool(func(b *Builder) **bool { return &b.instance.higherSend })),
		parse.Row("skip_check_adv_addr", "compare the addresses in adverts only once for each master",
			parse.OptionalBool(func(b *Builder) **bool { return &b.instance.skipCheckAddr })),
		parse.Row("dont_track_primary", "ignore the interface's state",
			parse.Flag(func(b *Builder) *bool { return &b.instance.DontTrackDevice })),
		parse.Row("native_ipv6", "the virtual router is for IPv6", func(b *Builder, s *syntax.Statement) {
			b.sameFamily(s, lvs.IPv6, "the instance")
		}),
		parse.Row("promote_secondaries", "secondary addresses stay when the primary one is removed; this is always so",
			parse.Flag(func(b *Builder) *bool { return &b.instance.Promote })),
		parse.Row("owner_ignore_adverts", "of version 2.4: with priority 255, ignore the adverts of others",
			parse.Flag(func(b *Builder) *bool { return &b.instance.IgnoreAdverts })),
		parse.Row("v3_checksum_as_v2", "of version 2.3: compute the checksum without the pseudo-header",
			parse.OptionalBool(func(b *Builder) **bool { return &b.instance.checksumAsV2 })),
		parse.Ignored[Builder]("timer_expired_backup thread_timer_expired",
			"of version 2.3: a MASTER that has stalled always yields if another director has taken over"),
		parse.Row("smtp_alert", "", parse.OptionalBool(func(b *Builder) **bool { return &b.instance.smtpAlert })),
		parse.Ignored[Builder]("kernel_rx_buf_size", "Drover sizes its buffers itself"),
		parse.Noted("linkbeat_use_polling", "links are watched by netlink", func(b *Builder, s *syntax.Statement) {
			b.Warn(s.At, s.Keyword(), "outdated: use linkbeat_interfaces outside of vrrp_instance")
		}),
		parse.Noted("debug", "it does nothing in keepalived either", func(b *Builder, s *syntax.Statement) {
			b.Number(s, 0, 4)
		}),
		parse.Ignored[Builder]("auth_hmac", "version 2.4's authentication is not supported yet"),
		parse.Ignored[Builder]("no_virtual_ipaddress",
			"of version 2.4: an instance without addresses is always allowed"),
		parse.Noted("lvs_sync_daemon_interface lvs_sync_daemon", "use lvs_sync_daemon in global_defs",
			func(b *Builder, s *syntax.Statement) {
				b.Errorf(s, "use lvs_sync_daemon in global_defs")
			}),
	},
	sourceRows, vmacRows,
	garpRows("", func(b *Builder) *garpBuild { return &b.instance.garp }),
	trackRows(func(b *Builder) *Track { return &b.instance.Track }),
	notifyRows(func(b *Builder) *Notify { return &b.instance.Notify }),
)

func accepts(yes bool) readFunc {
	return func(b *Builder, _ *syntax.Statement) { b.instance.accept = &yes }
}

func (b *Builder) readState(s *syntax.Statement) {
	switch text := b.Text(s); text {
	case "MASTER":
		b.instance.Master = true
	case "BACKUP":
		b.instance.Master = false
	case "":
	default:
		b.Errorf(s, "%q: expected MASTER or BACKUP", text)
	}
}

var authenticationKeywords = keyword.Table[Builder]{
	parse.Row("auth_type", "PASS or AH", func(b *Builder, s *syntax.Statement) {
		switch text := b.Text(s); text {
		case "PASS", "AH":
			b.instance.authSet = true
			b.instance.auth.AH = text == "AH"
		case "":
		default:
			b.ErrorNear(s, "expected PASS or AH", strings.ToUpper(text), []string{"PASS", "AH"})
		}
	}),
	parse.Row("auth_pass", "only the first 8 letters are used", func(b *Builder, s *syntax.Statement) {
		text := b.Text(s)
		if len(text) > 8 {
			b.Warn(s.At, s.Keyword(), "only its first 8 letters are used")
			text = text[:8]
		}
		b.instance.auth.Password = text
	}),
	parse.Ignored[Builder]("active_key anti_replay time_window mode key",
		"for version 2.4's authentication, which is not supported yet"),
}

func (b *Builder) readInstance(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		if len(s.Words) > 1 {
			b.Findings = append(b.Findings, s.Advise("its name is empty: it is ignored"))
		}
		return
	}

	i := &instanceBuild{}
	i.At = s.At
	i.Name = name
	i.UnicastTTL = -1
	i.WrittenName = b.options.WrittenNames[name]
	b.instance = i
	parse.BlockOrEmpty(b, "vrrp_instance", instanceKeywords, s)
	b.instance = nil
	b.instances = append(b.instances, i)
}

// sameFamily reports whether an address has the instance's family, and reports an error if not. The instance's first
// address sets that family.
func (b *Builder) sameFamily(s *syntax.Statement, family lvs.Family, what string) bool {
	i := b.instance
	if i.Family == 0 {
		i.Family = family
	}

	if i.Family != family {
		b.Errorf(s, "%s has another address family than the instance: it is ignored", what)
		return false
	}

	return true
}
