/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The short path for TCP packets that may change their connection's state: the handshake's ACK, FIN, RST, and what
 * follows those. No SYN comes here. */
#pragma once

#include "quick/quick_access.h"
#include "quick/quick_send.h"

/* is_ordinary reports whether an entry is a live connection, without any flag that the short path does not know. */
static __always_inline bool is_ordinary(const struct conn *c, __u64 state, __u32 now)
{
	return STATE_LIFE(state) == LIFE_LIVE && !(state & (STATE_FLAG_ADOPTED | STATE_HIGH_FLAGS)) && !expired(c, state, now) &&
	       !is_ftp_control(c, state);
}

/* stays_ours keeps a closed connection from being evicted, and reports whether that was in time: see pin. It is the last
 * check. */
static __always_inline bool stays_ours(const struct conn *c, __u32 index, __u64 state, __u32 now)
{
	return !is_closed(state) || (READ_ACQUIRE(c->seen) == now && READ(c->state) == state) || pin(index, state);
}

/* observe_inline is observe without a call, unless another CPU changes the state at the same time. */
static __always_inline void observe_inline(struct conn *c, __u32 index, __u32 slot, struct observation o,
					   const struct dest *d, const struct control *k)
{
	__u32 now = READ(k->now);

	if (READ(c->seen) != now)
		WRITE(c->seen, now);
	if (!try_move(c, index, slot, READ(c->state), o, d, k, false))
		move_state(index, o.protocol, o.event, o.from_server);
}

static __always_inline struct observation plain_observation(struct plain f, bool from_server)
{
	struct packet p = { .protocol = IPPROTO_TCP };

	note_tcp_flags(&p, plain_flags(f));
	MERGE(p.event);
	return observation(&p, from_server);
}

static __always_inline int change_to_server(struct context *ctx, struct plain f, struct conn *c, __u32 index, __u64 state,
					    const struct control *k)
{
	__u32 slot = c->dest, now = READ(k->now), rule = NO_RULE;
	struct dest *d = dest_at(slot);
	struct lane *l;

	if (!d || !is_ordinary(c, state, now))
		return FULL_PATH;

	l = usable_lane(ctx, f, as_established(state, d, k), slot, k);
	if (!l || is_standby(&c->vaddr, k))
		return FULL_PATH;
	if (READ(k->uses) & USES_ACCESS)
		rule = admitting_rule(ctx, index, state, k);

	MERGE(rule);
	if (rule == DENIED || !stays_ours(c, index, state, now))
		return FULL_PATH;
	if (rule != NO_RULE)
		count_quick_hit(rule);

	observe_inline(c, index, slot, plain_observation(f, false), d, k);
	return send_by_lane(ctx, f, l, c, index, state, slot, k);
}

static __always_inline int change_to_client(struct context *ctx, struct plain f, const struct control *k)
{
	struct reply r = find_reply(f, k);
	__u32 index = r.index, now = READ(k->now);
	__u64 state = r.state, hop;
	struct device *device;
	struct conn *c = r.c;
	struct dest *d = r.d;

	if (r.bound && (state & STATE_MASK) == TCP_SYN_RECV)
		return FULL_PATH; /* see is_challenge */
	if (!d || !is_ordinary(c, state, now) || !is_usual(as_established(state, d, k), IPPROTO_TCP, d, k))
		return FULL_PATH;
	if (awaits_answer(c, state, d))
		return FULL_PATH; /* see holds_refusal */

	hop = READ(c->hop);
	device = client_device(ctx, f, c, hop, k);
	if (!device || !stays_ours(c, index, state, now))
		return FULL_PATH;

	observe_inline(c, index, c->dest, plain_observation(f, true), d, k);
	return send_reply(ctx, f, r, device, hop);
}

static __always_inline int change_as(struct context *ctx, struct plain f)
{
	struct control *k = control();
	struct conn *c;
	__u32 index;

	if (!k || !shows_headers(ctx, f))
		return FULL_PATH;

	c = conn_of_client(f, SOURCE, &index, k);
	if (c) {
		__u64 state = READ_ACQUIRE(c->state);

		if (is_request(f, c))
			return change_to_server(ctx, f, c, index, state, k);
	}

	return change_to_client(ctx, f, k);
}

/* quick_change takes a plain TCP frame without SYN. */
static __always_inline int quick_change(struct context *ctx)
{
	void *data = (void *)(long)ctx->data;

	if (is_v4_frame(ctx))
		return change_as(ctx, (struct plain){ data, FAMILY_V4, IPPROTO_TCP });
	return change_as(ctx, (struct plain){ data, FAMILY_V6, IPPROTO_TCP });
}
