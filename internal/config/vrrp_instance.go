package config

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// An instanceBuild is a VRRP instance that is still being parsed. A nil pointer means the default.
type instanceBuild struct {
	Instance
	checksumAsV2                                *bool
	version                                     *int
	priority                                    *int
	advert                                      *time.Duration
	auth                                        Authentication
	authSet, unicastSet                         bool
	strict, accept, lower, higher, skip, alerts *bool
	down                                        *int
	xmitBase                                    bool
	garp                                        garpBuild
	multicastStatement                          *syntax.Statement
}

func instance(b *Builder) *instanceBuild { return b.vrrp.instance }

var instanceBlock = &blockKind{name: "vrrp_instance", rows: slices.Concat(
	[]row{
		{"state", Acted, "MASTER or BACKUP", (*Builder).readState},
		{"interface", Acted, "interface for adverts; optional with unicast_peer and unicast_src_ip", func(b *Builder, s *syntax.Statement) {
			if name := b.Text(s); name != "" {
				instance(b).Interface = name
				b.usesInterface(s, name)
			}
		}},
		{"virtual_router_id", Acted, "1 to 255", Integer(1, 255, func(b *Builder) *int { return &instance(b).VRID })},
		{"priority", Acted, "1 to 255; 255 for the owner of the addresses; 100 by default", storeNumber(1, 255, func(b *Builder) **int { return &instance(b).priority })},
		{"advert_int", Acted, "seconds; 1 by default", duration(10*time.Millisecond, 255*time.Second, func(b *Builder) **time.Duration { return &instance(b).advert })},
		{"version", Acted, "2 or 3; IPv6 needs 3", storeNumber(2, 3, func(b *Builder) **int { return &instance(b).version })},
		{"authentication", Acted, "auth_type and auth_pass, only for version 2", func(b *Builder, s *syntax.Statement) { opens(authenticationBlock)(b, s) }},
		{"virtual_ipaddress", Acted, "the addresses", vips(func(b *Builder) *[]VIP { return &instance(b).VIPs }, true)},
		{"dpdk_interface", Noted, "DPVS's; the VIPs go on the instance's interface", nil},
		{"virtual_ipaddress_excluded", Acted, "further addresses, which are not in the adverts", vips(func(b *Builder) *[]VIP { return &instance(b).Excluded }, false)},
		{"virtual_routes", Acted, "as of ip route add", routes(func(b *Builder) *[]Route { return &instance(b).Routes })},
		{"virtual_rules", Acted, "as of ip rule add", rules(func(b *Builder) *[]Rule { return &instance(b).Rules })},
		{"nopreempt", Acted, "don't take over from a MASTER of lower priority", func(b *Builder, _ *syntax.Statement) { instance(b).NoPreempt = true }},
		{"preempt", Acted, "the default", func(b *Builder, _ *syntax.Statement) { instance(b).NoPreempt = false }},
		{"preempt_delay", Acted, "seconds before taking over from a lower priority, 1000 at most", storeTime(0, 1000*time.Second, func(b *Builder) *time.Duration { return &instance(b).PreemptDelay })},
		{"down_timer_adverts", Acted, "advert intervals until a backup takes over; 3 by default", storeNumber(1, 100, func(b *Builder) **int { return &instance(b).down })},
		{"strict_mode", Acted, "as vrrp_strict, of this instance", storeOptionalBool(func(b *Builder) **bool { return &instance(b).strict })},
		{"accept", Acted, "the host accepts packets to the addresses; the default, except in strict mode", accepts(true)},
		{"no_accept", Acted, "the host drops packets to the addresses, unless the priority is 255", accepts(false)},
		{"lower_prio_no_advert", Acted, "send no advert in answer to one of lower priority; gratuitous ARP and notify_master_rx_lower_pri go on", storeOptionalBool(func(b *Builder) **bool { return &instance(b).lower })},
		{"higher_prio_send_advert", Acted, "send one more advert before stepping down; always done without vrrp_strict", storeOptionalBool(func(b *Builder) **bool { return &instance(b).higher })},
		{"skip_check_adv_addr", Acted, "compare the addresses in adverts only once for each master", storeOptionalBool(func(b *Builder) **bool { return &instance(b).skip })},
		{"dont_track_primary", Acted, "ignore the interface's state", setTrue(func(b *Builder) *bool { return &instance(b).DontTrackDevice })},
		{"native_ipv6", Acted, "the virtual router is for IPv6", func(b *Builder, s *syntax.Statement) { b.sameFamily(s, lvs.IPv6, "the instance") }},
		{"promote_secondaries", Acted, "secondary addresses stay when the primary one is removed; this is always so", setTrue(func(b *Builder) *bool { return &instance(b).Promote })},
		{"owner_ignore_adverts", Acted, "of version 2.4: with priority 255, ignore the adverts of others", setTrue(func(b *Builder) *bool { return &instance(b).IgnoreAdverts })},
		{"v3_checksum_as_v2", Acted, "of version 2.3: compute the checksum without the pseudo-header", storeOptionalBool(func(b *Builder) **bool { return &instance(b).checksumAsV2 })},
		{"timer_expired_backup thread_timer_expired", Noted, "of version 2.3: a MASTER that has stalled always yields if another director has taken over", nil},
		{"smtp_alert", Acted, "", storeOptionalBool(func(b *Builder) **bool { return &instance(b).alerts })},
		{"kernel_rx_buf_size", Noted, "Drover sizes its buffers itself", nil},
		{"linkbeat_use_polling", Noted, "links are watched by netlink", func(b *Builder, s *syntax.Statement) {
			b.Warn(s.At, s.Keyword(), "outdated: use linkbeat_interfaces outside of vrrp_instance")
		}},
		{"debug", Noted, "it does nothing in keepalived either", func(b *Builder, s *syntax.Statement) { b.Number(s, 0, 4) }},
		{"auth_hmac", Noted, "version 2.4's authentication is not supported yet", nil},
		{"no_virtual_ipaddress", Noted, "of version 2.4: an instance without addresses is always allowed", nil},
		{"lvs_sync_daemon_interface lvs_sync_daemon", Noted, "use lvs_sync_daemon in global_defs", func(b *Builder, s *syntax.Statement) {
			b.Errorf(s, "use lvs_sync_daemon in global_defs")
		}},
	},
	sourceRows, vmacRows,
	garpRows("", func(b *Builder) *garpBuild { return &instance(b).garp }),
	trackRows(func(b *Builder) *Track { return &instance(b).Track }),
	notifyRows(func(b *Builder) *Notify { return &instance(b).Notify }),
)}

// setTrue returns a readFunc for a keyword without a value, whose presence switches an option on.
func setTrue(at func(*Builder) *bool) readFunc {
	return func(b *Builder, _ *syntax.Statement) { *at(b) = true }
}

func accepts(yes bool) readFunc {
	return func(b *Builder, _ *syntax.Statement) { instance(b).accept = &yes }
}

// storeNumber returns a readFunc that stores an integer from low to high. It stores a pointer, so that unset differs
// from zero.
func storeNumber(low, high int, at func(*Builder) **int) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if n, ok := b.Number(s, low, high); ok {
			*at(b) = &n
		}
	}
}

func (b *Builder) readState(s *syntax.Statement) {
	switch text := b.Text(s); text {
	case "MASTER":
		instance(b).Master = true
	case "BACKUP":
		instance(b).Master = false
	case "":
	default:
		b.Errorf(s, "%q: expected MASTER or BACKUP", text)
	}
}

var authenticationBlock = &blockKind{name: "authentication", rows: []row{
	{"auth_type", Acted, "PASS or AH", func(b *Builder, s *syntax.Statement) {
		switch text := b.Text(s); text {
		case "PASS", "AH":
			instance(b).authSet, instance(b).auth.AH = true, text == "AH"
		case "":
		default:
			b.report(s, syntax.Error, "expected PASS or AH", nearest(strings.ToUpper(text), []string{"PASS", "AH"}))
		}
	}},
	{"auth_pass", Acted, "only the first 8 letters are used", func(b *Builder, s *syntax.Statement) {
		text := b.Text(s)
		if len(text) > 8 {
			b.Warn(s.At, s.Keyword(), "only its first 8 letters are used")
			text = text[:8]
		}
		instance(b).auth.Password = text
	}},
	{"active_key anti_replay time_window mode key", Noted, "for version 2.4's authentication, which is not supported yet", nil},
}}

func (b *Builder) readInstance(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		if len(s.Words) > 1 {
			b.Findings = append(b.Findings, s.Advise("its name is empty: it is ignored"))
		}
		return
	}
	i := &instanceBuild{}
	i.At, i.Name, i.UnicastTTL = s.At, name, -1
	i.WrittenName = b.Config.written[name]
	b.vrrp.instance = i
	b.enter(instanceBlock, s)
	b.vrrp.instance = nil
	b.vrrp.instances = append(b.vrrp.instances, i)
}

// sameFamily reports whether an address has the instance's family, and reports an error if not. The instance's first
// address sets that family.
func (b *Builder) sameFamily(s *syntax.Statement, family lvs.Family, what string) bool {
	i := instance(b)
	if i.Family == 0 {
		i.Family = family
	}
	if i.Family != family {
		b.Errorf(s, "%s has another address family than the instance: it is ignored", what)
		return false
	}
	return true
}
