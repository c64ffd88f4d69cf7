/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Opening a lane: the checks that the full path makes for each packet are made once, and cached for all similar
 * packets.
 *
 * A lane holds nothing specific to one connection. It becomes invalid when a transaction ends, and at the next timer
 * tick, within 25 ms. That is soon enough for routes and MACs, which are looked up every 200 ms. */
#pragma once

#include "conn/existing.h"
#include "quick/lanes.h"
#include "tunnel/path.h"

/* is_usual reports whether a plain packet leaves the state word as it is, and whether the server is on another machine. */
static __always_inline bool is_usual(__u64 state, __u8 protocol, const struct dest *d, const struct control *k)
{
	const __u32 mask = STATE_MASK | STATE_FLAG_INACTIVE | STATE_FLAG_ADOPTED | STATE_FLAG_RESET | STATE_FLAG_LOCAL |
			   7 << STATE_LIFE_SHIFT;

	return (state & mask) == with_life(protocol == IPPROTO_TCP ? TCP_ESTABLISHED : STATE_FLAG_INACTIVE, LIFE_LIVE) &&
	       (d->flags & (DEST_AVAILABLE | DEST_LOCAL)) == DEST_AVAILABLE &&
	       STATE_TIMEOUT(state) == timeout_of(k, d, protocol, TCP_ESTABLISHED);
}

/* as_established returns the state word that a TCP connection has while it is established. With that, its other
 * packets use the same lane. */
static __always_inline __u64 as_established(__u64 state, const struct dest *d, const struct control *k)
{
	state &= ~(STATE_MASK | STATE_FLAG_INACTIVE | 0xffffffull << STATE_TIMEOUT_SHIFT);
	return with_life(state, LIFE_LIVE) | TCP_ESTABLISHED |
	       (__u64)(timeout_of(k, d, IPPROTO_TCP, TCP_ESTABLISHED) & 0xffffff) << STATE_TIMEOUT_SHIFT;
}

/* set_exit caches in the lane what transmit would do. */
static __always_inline void set_exit(struct context *ctx, struct lane *l, const struct device *device, __u64 hop)
{
	__u32 flags = AT_TC ? DEVICE_TAKES : READ(device->flags);

	put_macs(l->macs, hop, READ(device->mac));
	l->out = 0;
	l->verdict = XDP_REDIRECT;

	if (sends_back(ctx, device, flags))
		l->verdict = XDP_TX;
	else if (takes_redirects(flags))
		l->out = device->ifindex;
	else
		l->verdict = hand_over(l->macs, HOP_DEVICE(hop), 0);
}

/* set_tunnel lets the short path do IP in IP itself, without the tunnel stage. That requires one address family, XDP
 * sending the frame, and no path MTU learned from a router. */
static __always_inline void set_tunnel(struct lane *l, const struct dest *d, __u32 now)
{
	__u32 header = d->family == FAMILY_V4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr);

	l->way = LANE_STAGE;
	if (AT_TC || l->verdict == XDP_PASS || TUNNEL_TYPE(READ(d->tunnel)) != TUNNEL_IPIP || d->rip_family != d->family ||
	    !d->source.half[1] || l->mtu <= header || READ(d->path_mtu) || is_path_due(d, now))
		return;
	l->way = LANE_IPIP;
	l->mtu -= header;
}

/* open_lane returns 0, and leaves the lane alone, if the packet needs the full path. */
__noinline int open_lane(struct context *ctx, struct lane *l, __u64 state, __u8 protocol, __u32 slot)
{
	void *frame = (void *)(long)ctx->data;
	struct dest *d = dest_at(slot);
	struct control *k = control();
	struct device *device;
	__u32 stamp;
	__u64 hop;

	if (!l || !d || !k || frame + ETH_HLEN > (void *)(long)ctx->data_end)
		return 0;

	stamp = lane_stamp(k); /* read first, so a transaction that ends meanwhile invalidates the lane */
	FENCE(stamp);
	hop = READ(d->hop.word);
	if (!is_usual(state, protocol, d, k) || !hop || is_question(hop) || is_due(READ(d->hop.refresh), READ(k->now)))
		return 0;
	if (is_fullnat(state) && d->rip_family != d->family)
		return 0;

	device = device_at(HOP_DEVICE(hop));
	if (!device || !READ(device->ifindex) || !has_own_mac(ctx, mac_word(frame), k))
		return 0;

	l->key = lane_key(state, protocol, slot);
	l->arrival = lane_arrival(ctx, frame);
	l->stamp = stamp;
	l->mtu = READ(d->hop.mtu);
	l->addr4 = d->addr.word[3];
	l->port = d->port;
	l->way = STATE_FORWARD(state) == FORWARD_MASQ ? LANE_MASQ : is_fullnat(state) ? LANE_FULLNAT : LANE_ROUTE;
	set_exit(ctx, l, device, hop);

	if (STATE_FORWARD(state) == FORWARD_TUNNEL)
		set_tunnel(l, d, READ(k->now));

	return 1;
}
