/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Sending a packet on: by direct routing (the MACs and the TTL alone change) or by NAT. */
#pragma once

#include "fragment/cut.h"
#include "packet/parse.h"
#include "forward/rewrite.h"
#include "hook/stages.h"
#include "conn/state.h"

/* send lowers TTL or hop limit, and sends the packet to its next hop. mtu is the result of mtu_for. */
static __always_inline int send(struct context *ctx, const struct packet *p, __u64 hop, __u32 mtu,
				enum outcome outcome)
{
	if (!decrement_ttl(ctx, p->family))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return leave_within(ctx, hop, mtu, outcome);
}

#define SMALLEST_MTU 68 /* RFC 791, Section 3.2 */

/* mtu_for returns the MTU that the packet exceeds, or 0 if it fits. */
static __always_inline __u32 mtu_for(struct context *ctx, const struct packet *p, __u64 hop, __u32 mtu)
{
	struct device *d;

	if (p->length <= (mtu ?: SMALLEST_MTU))
		return 0;

	d = device_at(HOP_DEVICE(hop));
	if (!d)
		return 0;
	if (!mtu)
		mtu = READ(d->mtu);

	return mtu && wire_length(ctx, p) > mtu ? mtu : 0;
}

/* unresolved ends a packet whose next hop is not known. It is never passed to the host: the VIP is
 * local there, and the host would reset the connection. */
static __always_inline int unresolved(enum resolved r)
{
	return finish(r == HOP_NO_ROUTE ? OUTCOME_DROP_NO_ROUTE : OUTCOME_DROP_NO_NEIGHBOUR, XDP_DROP);
}

/* to_server sends a packet to its server, whose port is changed to port by NAT. */
static __always_inline int to_server(struct context *ctx, const struct packet *p, struct dest *d,
				     __be16 port, __u32 forwarding, __u32 now)
{
	enum resolved r;
	__u64 hop;
	__u32 mtu;

	if (p->hops <= 1)
		return answer(ctx, p, &p->destination, ANSWER_TIME_EXCEEDED, 0);

	r = resolve_dest(ctx, d, now, &hop, &mtu);
	if (r != HOP_FOUND)
		return unresolved(r);

	mtu = mtu_for(ctx, p, hop, mtu);
	if (mtu && !may_cut(ctx, p))
		return answer(ctx, p, &p->destination, ANSWER_TOO_BIG, mtu);
	if (forwarding == FORWARD_ROUTE)
		return send(ctx, p, hop, mtu, OUTCOME_FORWARD_ROUTE);
	if (forwarding == FORWARD_STATELESS)
		return send(ctx, p, hop, mtu, OUTCOME_FORWARD_STATELESS);
	if (!translate(ctx, p, false, &d->addr, port))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return send(ctx, p, hop, mtu, OUTCOME_FORWARD_MASQ_IN);
}

/* into_fullnat hands a packet of a FULLNAT connection to the stage that translates and sends it. slot is the entry's
 * index, with SLOT_REVERSE for a server's packet. outcome is what the packet is counted as then. */
static __always_inline int into_fullnat(struct context *ctx, const struct packet *p, const struct conn *c, __u32 slot,
					enum outcome outcome)
{
	struct dest *d = dest_at(c->dest);
	struct scratch *s = scratch();

	if (!s || !d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (p->hops <= 1)
		return answer(ctx, p, &p->destination, ANSWER_TIME_EXCEEDED, 0);

	s->packet = *p;
	s->slot = slot;
	s->outcome = outcome;

	if (d->rip_family == c->family)
		return tail_call(ctx, STAGE_FULLNAT);

	return tail_call(ctx, outcome == OUTCOME_FORWARD_ICMP ? STAGE_NAT64_ERROR : STAGE_NAT64);
}

/* to_local_client translates a NAT server's reply and delivers it to a client on this host. */
static __always_inline int to_local_client(struct context *ctx, const struct packet *p, struct conn *c)
{
	if (!translate(ctx, p, true, &c->vaddr, c->vport))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return into_lo(ctx, OUTCOME_FORWARD_LOCAL_CLIENT);
}

/* to_client sends a real server's reply on, from the VIP. */
static __always_inline int to_client(struct context *ctx, const struct packet *p, struct conn *c,
				     __u32 index, __u32 now)
{
	enum resolved r;
	__u64 hop;
	__u32 mtu;

	if (is_fullnat(READ(c->state)))
		return into_fullnat(ctx, p, c, index | SLOT_REVERSE, OUTCOME_FORWARD_FULLNAT_OUT);
	if (READ(c->state) & STATE_FLAG_LOCAL)
		return to_local_client(ctx, p, c);
	if (p->hops <= 1)
		return answer(ctx, p, &c->vaddr, ANSWER_TIME_EXCEEDED, 0);

	r = resolve_client(ctx, c, now, &hop);
	if (r != HOP_FOUND)
		return unresolved(r);

	mtu = mtu_for(ctx, p, hop, 0);
	if (mtu && !may_cut(ctx, p))
		return answer(ctx, p, &c->vaddr, ANSWER_TOO_BIG, mtu);
	if (!translate(ctx, p, true, &c->vaddr, c->vport))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return send(ctx, p, hop, mtu, OUTCOME_FORWARD_MASQ_OUT);
}
