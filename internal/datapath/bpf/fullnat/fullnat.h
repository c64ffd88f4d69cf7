/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Forwarding by FULLNAT, after a packet has been counted and has moved its connection's state.
 *
 * scratch's slot is the entry's index, with SLOT_REVERSE for a server's packet. Its outcome says what the packet is: an
 * ICMP error, a later fragment, or one with ports. */
#pragma once

#include "icmp/relay_error.h"
#include "fullnat/retuple.h"

/* Where a packet of a FULLNAT connection goes. */
struct crossing {
	struct tuple to;
	__u64 hop; /* 0: to a client on this host */
	__u32 mtu; /* 0: the device's */
};

/* find_crossing fills in x. It returns 0, or the result of finish if the packet can't go on. */
static __always_inline int find_crossing(struct context *ctx, const struct scratch *s, struct crossing *x)
{
	struct binding *b = binding_at(SLOT_INDEX(s->slot));
	struct conn *c = conn_at(SLOT_INDEX(s->slot));
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	enum resolved r = HOP_FOUND;

	if (!b || !d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	if (s->slot & SLOT_REVERSE) {
		x->to = tuple_to_client(c);
		if (!(READ(c->state) & STATE_FLAG_LOCAL))
			r = resolve_client(ctx, c, now_ms(), &x->hop);
	} else {
		x->to = tuple_to_server(b, &d->addr, server_port(c, d, READ(c->state)));
		r = resolve_dest(ctx, d, now_ms(), &x->hop, &x->mtu);
	}

	return r == HOP_FOUND ? 0 : unresolved(r);
}

/* crossing_mtu returns the MTU on the way out; lo has no limit. */
static __always_inline __u32 crossing_mtu(const struct crossing *x)
{
	struct device *d = device_at(HOP_DEVICE(x->hop));

	return x->mtu ?: (x->hop && d ? READ(d->mtu) : 0) ?: 0xffff;
}

/* too_big answers a packet that exceeds mtu. A later fragment gets no answer: its first one has had it. */
static __always_inline int too_big(struct context *ctx, struct scratch *s, __u32 mtu)
{
	if (s->outcome == OUTCOME_FORWARD_FRAGMENT)
		return finish(OUTCOME_DROP_FRAGMENT, XDP_DROP);
	s->vip = s->packet.destination;
	s->answer = ANSWER_TOO_BIG;
	s->mtu = mtu;
	return tail_call(ctx, STAGE_ANSWER);
}

static __always_inline int cross(struct context *ctx, const struct scratch *s, const struct crossing *x)
{
	return x->hop ? leave(ctx, x->hop, s->outcome) : into_lo(ctx, s->outcome);
}

/* retuple_error rewrites an ICMP error, so that it goes the way of the tuple and quotes a packet that went back. */
static __always_inline bool retuple_error(struct context *ctx, struct tuple to)
{
	struct relay sender = { .to = to.source, .port = to.ports, .from_server = true };
	struct relay receiver = { .to = to.destination, .port = to.ports >> 16, .from_server = false };

	return rewrite_error(ctx, &sender) && rewrite_error(ctx, &receiver);
}

static __always_inline int forward_fullnat(struct context *ctx, struct scratch *s)
{
	const struct packet *p = &s->packet;
	struct crossing x = {};
	int stopped = find_crossing(ctx, s, &x);
	__u32 exceeded = 0;
	__u64 unused;
	bool done;

	if (stopped)
		return stopped;
	if (s->outcome != OUTCOME_FORWARD_ICMP && wire_length(ctx, p) > crossing_mtu(&x))
		exceeded = crossing_mtu(&x);
	if (exceeded && !may_cut(ctx, p))
		return too_big(ctx, s, exceeded);

	if (s->outcome == OUTCOME_FORWARD_ICMP)
		done = retuple_error(ctx, x.to);
	else if (s->outcome == OUTCOME_FORWARD_FRAGMENT)
		done = replace_addrs(ctx, p, x.to, &unused);
	else
		done = retuple(ctx, p, x.to);

	if (!done || !decrement_ttl(ctx, p->family))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return exceeded ? cut(ctx, exceeded, s->outcome, CUT_LEAVES, x.hop) : cross(ctx, s, &x);
}
