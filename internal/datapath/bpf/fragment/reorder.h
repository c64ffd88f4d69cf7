/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* STAGE_FRAGMENT: a fragment is forwarded, passed, or held until the first of its datagram has come. */
#pragma once

#include "fragment/replay.h"
#include "admit/service.h"
#include "hook/start.h"

/* is_ours reports whether a packet whose ports are unknown is addressed to a service. */
static __always_inline bool is_ours(struct scratch *s, const struct control *k)
{
	__u32 mark;

	if (is_virtual(&s->packet.destination))
		return true;
	if (!k || !(READ(k->uses) & USES_MARKS))
		return false;
	mark = mark_of_fragment(&s->packet);
	return mark && service_of_mark(s, mark, k);
}

/* first_fragment is transport for a first fragment. It also records the connection for the later fragments. */
static __always_inline int first_fragment(struct context *ctx, struct scratch *s, const struct control *k)
{
	struct packet *p = &s->packet;
	struct fragment_key key = fragment_key(p, s->fragment);
	struct awaited *w = find_awaited(&key, now_ms());
	bool again = was_replayed(ctx);
	__u32 slot = 0;
	struct conn *c;

	if (w && !again) {
		WRITE(w->in, p->in);
		return put_in_order(ctx);
	}

	c = find_current(p, &slot, k);
	if (!c) {
		remember_no_reply(&key);
		return tail_call(ctx, STAGE_NEW);
	}

	remember_fragment(p, s->fragment);
	return forward_known(ctx, p, c, slot, k);
}

/* not_held ends a later fragment that can't wait. Unless it is for a service, it may well be the host's. */
static __always_inline int not_held(bool ours)
{
	return ours ? finish(OUTCOME_DROP_FRAGMENT, XDP_DROP) : finish(OUTCOME_PASS_NOT_OURS, XDP_PASS);
}

static __always_inline int later_fragment(struct context *ctx, struct scratch *s, const struct control *k)
{
	struct packet *p = &s->packet;
	struct fragment_key key = fragment_key(p, s->fragment);
	struct awaited *w = find_awaited(&key, now_ms());
	struct fragment *f = find_fragment(&key);
	bool again = was_replayed(ctx);
	bool ours;

	if (!f && has_askers(k)) {
		int ended = later_to_asker(ctx, p, s->fragment);

		if (ended)
			return ended;
		key = fragment_key(p, s->fragment);
		f = find_fragment(&key);
	}

	ours = f || is_ours(s, k);
	if (!ours && !may_be_reply(&key))
		return finish(OUTCOME_PASS_NOT_OURS, XDP_PASS);
	if (is_standby(&p->destination, k))
		return finish(OUTCOME_PASS_STANDBY, XDP_PASS);
	if (!is_for_us(ctx, p))
		return finish(OUTCOME_PASS_OTHERHOST, XDP_PASS);

	if (!f) {
		if (w && READ(w->in) && !again)
			return put_in_order(ctx); /* its first is about to come in again */
		if (again || !hold(ctx, &key, now_ms()))
			return not_held(ours);

		f = find_fragment(&key); /* on another CPU its first may have come meanwhile */
	}

	if (f)
		return forward_later_fragment(ctx, p, f);
	if (ours || may_be_reply(&key))
		return finish(OUTCOME_HOLD_FRAGMENT, XDP_DROP);

	return finish(OUTCOME_PASS_NOT_OURS, XDP_PASS);
}
