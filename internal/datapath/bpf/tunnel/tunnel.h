/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Sending a packet on in a tunnel. */
#pragma once

#include "forward/forward.h"
#include "tunnel/outer.h"
#include "tunnel/path.h"
#include "tunnel/segments.h"
#include "tunnel/shorten.h"

/* tunnel_mtu returns the largest inner packet that fits into the tunnel. If no MTU is known, it assumes
 * LONGEST_PACKET. */
static __always_inline __u32 tunnel_mtu(struct dest *d, __u8 family, __u64 hop, __u32 mtu, __u32 size, __u32 now)
{
	__u32 path = discovers_path(family) || d->rip_family != FAMILY_V4 ? path_mtu(d, now) : 0;
	struct device *device;

	if (!mtu) {
		device = device_at(HOP_DEVICE(hop));
		mtu = device ? READ(device->mtu) : 0;
	}

	if (!mtu)
		mtu = LONGEST_PACKET;
	if (path && path < mtu)
		mtu = path;

	return mtu > size ? mtu - size : 0;
}

/* made_to_fit truncates an ICMP error that is too large, because an error can't be answered with another error. It
 * returns false for any other packet. */
static __always_inline bool made_to_fit(struct context *ctx, struct scratch *s, __u32 mtu)
{
	__u32 keep = mtu & ~1;

	if (s->outcome != OUTCOME_FORWARD_ICMP ||
	    shorten_error(ctx, s->packet.family, s->packet.transport, s->packet.length, keep))
		return false;
	s->packet.length = keep;
	return true;
}

/* too_large fragments a packet that does not fit, or answers it with an ICMP error. It fragments the inner packet, because
 * a server that unpacks with BPF reassembles only short outer ones. As in ip_vs, DF counts only with pmtu_disc, and IPv6 gets
 * the real MTU even below 1280: there is no better answer. */
static __always_inline int too_large(struct context *ctx, const struct scratch *s, __u32 mtu)
{
	const struct packet *p = &s->packet;

	if (mtu < SMALLEST_MTU || s->outcome == OUTCOME_FORWARD_ICMP)
		return finish(OUTCOME_DROP_TUNNEL_MTU, XDP_DROP);
	if (may_cut(ctx, p) || !discovers_path(p->family))
		return cut(ctx, mtu, s->outcome, CUT_TUNNELED, p->hash >> 32 << 32 | s->slot);
	if (s->outcome == OUTCOME_FORWARD_FRAGMENT)
		return finish(OUTCOME_DROP_TUNNEL_MTU, XDP_DROP);
	return answer(ctx, p, &p->destination, ANSWER_TOO_BIG, mtu);
}

/* make_room makes room for the outer headers. A socket buffer can describe only one tunnel, and a datagram from a
 * VXLAN device on this machine has one already. It takes the detour, on which lo finishes its checksum. A
 * fragment, which may have had a carrier, has none to finish. */
static __always_inline bool make_room(struct context *ctx, struct scratch *s, __u8 family, __u32 tunnel, __u32 size,
				      __u32 now)
{
	if (!grow_for_tunnel(ctx, size, family, TUNNEL_TYPE(tunnel)))
		return true;
	if (s->outcome != OUTCOME_FORWARD_FRAGMENT && !(s->packet.flags & PACKET_FIRST_FRAGMENT))
		s->detoured = now;
	return grow_unmarked(ctx, size);
}

/* send_in_tunnel sends the packet to scratch's server, and counts it as scratch's outcome. */
static __always_inline int send_in_tunnel(struct context *ctx, struct scratch *s)
{
	struct packet *p = &s->packet;
	struct dest *d = dest_at(s->slot);
	__u32 now = now_ms();
	struct inner in = {};
	enum resolved r;
	__u32 tunnel, mtu;
	__u64 hop;

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (p->hops <= 1)
		return answer(ctx, p, &p->destination, ANSWER_TIME_EXCEEDED, 0);
	if (!(d->source.half[0] | d->source.half[1]))
		return finish(OUTCOME_DROP_NO_SOURCE, XDP_DROP);

	r = resolve_dest(ctx, d, now, &hop, &mtu);
	if (r != HOP_FOUND)
		return unresolved(r);

	tunnel = READ(d->tunnel);
	in.size = shim_size(tunnel);
	in.size += d->rip_family == FAMILY_V4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr);
	mtu = tunnel_mtu(d, p->family, hop, mtu, in.size, now);
	if (wire_length(ctx, p) > mtu && !made_to_fit(ctx, s, mtu))
		return too_large(ctx, s, mtu);
	if (!drop_jumbo_header(ctx, p))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	if (!decrement_ttl(ctx, p->family) || !read_inner_header(ctx, s, tunnel, &in))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (!make_room(ctx, s, d->rip_family, tunnel, in.size, now))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	if (!encapsulate(ctx, d, tunnel, p->hash, &in) || sum_outer(ctx, in.size))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (takes_detour(ctx, s, tunnel, now))
		return begin_detour(ctx, s, tunnel, hop);

	return send_made(ctx, hop, s->outcome);
}
