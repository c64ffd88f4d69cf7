/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Whether a frame is addressed to this host. On a segment that floods, frames for other machines arrive too, and
 * forwarding them would double them.
 *
 * An interface's MAC may change while no Drover process runs, as when a bond fails over with fail_over_mac. At TC the
 * kernel has compared the frame with the current MAC, so TC stores a new one. XDP can't tell a new MAC from another
 * machine's. It notes the MAC and passes the frame, and take_from_xdp sends it down the path at TC if it is ours. */
#pragma once

#include "forward/hop.h"
#include "maps/vlan.h"

/* Set while this host is MASTER of a virtual router that has a MAC of its own on the interface (use_vmac). */
#define INGRESS_VIRTUAL (1ULL << 48)

#define GROUP_MAC 1 /* the bit of a mac_word that broadcast and multicast addresses have */

#define FOREIGN_BITS 8
#define FOREIGN_TIME 1000 /* ms that a frame may take from XDP to TC */

/* A destination MAC that XDP has refused. */
struct foreign_mac {
	__u64 mac;
	__u32 seen; /* clock, ms */
	__u32 pad;
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1 << FOREIGN_BITS);
	__type(key, __u32); /* a hash of the MAC */
	__type(value, struct foreign_mac);
} foreign_macs SEC(".maps"); /* programs */

static __always_inline struct foreign_mac *foreign_mac_at(__u64 mac)
{
	__u32 row = mix(hash_seed, mac) >> (64 - FOREIGN_BITS);

	return bpf_map_lookup_elem(&foreign_macs, &row);
}

/* is_virtual_mac: 00:00:5e:00:01:VRID and, of IPv6, 00:00:5e:00:02:VRID (RFC 9568, Section 7.3). */
static __always_inline bool is_virtual_mac(__u64 mac)
{
	__u64 prefix = mac & 0xffffffffffULL;

	return prefix == 0x01005e0000ULL || prefix == 0x02005e0000ULL;
}

/* is_own_mac compares a frame's destination with the stored MAC of its interface. In containers, an interface index
 * is often too high to have a row. */
static __always_inline bool is_own_mac(struct context *ctx, __u32 ifindex, __u64 to)
{
	__u64 *row = bpf_map_lookup_elem(&ingress_macs, &ifindex);
	__u64 own;

	if (!row)
		return !is_for_other_host(ctx) || is_virtual_mac(to);
	own = READ(*row);
	return likely(own == to) || !own || (own & INGRESS_VIRTUAL && ((own & MAC_BITS) == to || is_virtual_mac(to)));
}

/* has_own_mac is is_own_mac for the short path, which goes by the frame's port. A trunk sends it only the frames that have
 * their VLAN's MAC. */
static __always_inline bool has_own_mac(struct context *ctx, __u64 to, const struct control *k)
{
	return likely(is_own_mac(ctx, ingress_ifindex_of(ctx), to)) || removed_vlan(k);
}

#ifdef HOOK_TC

/* is_new_mac reports whether the kernel accepts a frame whose MAC is not the stored one, and then stores that. */
__noinline int is_new_mac(struct context *ctx, __u32 ifindex, __u64 mac)
{
	__u64 *own = bpf_map_lookup_elem(&ingress_macs, &ifindex);
	struct device *d;
	__u32 row;

	if (!own || ctx->pkt_type != PACKET_HOST)
		return false;

	WRITE(*own, mac | (READ(*own) & INGRESS_VIRTUAL));
	row = device_row(ifindex);
	d = device_at(row);
	if (row && d)
		WRITE(d->mac, mac);

	return true;
}

/* is_refused_by_xdp reports whether XDP has just taken this host's MAC for another machine's. The host must not get
 * such a frame before the path has seen it: it would reset the connection. */
static __always_inline bool is_refused_by_xdp(struct context *ctx, __u64 mac)
{
	struct foreign_mac *f = foreign_mac_at(mac);
	__s32 age;

	if (!f || READ(f->mac) != mac || ctx->pkt_type != PACKET_HOST)
		return false;
	age = now_ms() - READ(f->seen); /* below 0 if another CPU has read the clock after us */
	return age < FOREIGN_TIME && age > -FOREIGN_TIME;
}

#else

/* note_foreign_mac records a MAC that XDP refuses, for is_refused_by_xdp. */
__noinline int note_foreign_mac(__u64 mac)
{
	struct foreign_mac *f = foreign_mac_at(mac);
	__u32 now = now_ms();

	if (f && (READ(f->mac) != mac || READ(f->seen) != now)) {
		WRITE(f->seen, now);
		WRITE(f->mac, mac);
	}
	return 0;
}

static __always_inline bool is_new_mac(struct context *ctx, __u32 ifindex, __u64 mac)
{
	note_foreign_mac(mac);
	return false;
}

#endif

/* is_for_us reports whether the frame's MAC is that of the interface it came by. */
static __always_inline bool is_for_us(struct context *ctx, const struct packet *p)
{
	return is_own_mac(ctx, p->in, p->mac) || is_new_mac(ctx, p->in, p->mac);
}
