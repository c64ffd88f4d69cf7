/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The entry program and the first stages. They try the short path, parse, and find the connection or the stage that goes on.
 * Each is a program of its own, because Linux 6.1 allows only 512 bytes of stack for a chain of calls. */
#pragma once

#include "observe/end.h"
#include "hook/enter.h"
#include "fragment/fragments.h"
#include "hook/lease.h"
#include "quick/quick.h"
#include "quick/quick_change.h"
#include "quick/quick_flood.h"
#include "quick/quick_open.h"

/* find_current returns the packet's connection, or NULL if there is none or it is over. One that is over is ended,
 * here or later by end_reused. */
static __always_inline struct conn *find_current(struct packet *p, __u32 *slot,
					    const struct control *k)
{
	struct conn *c;

	hash_packet(p);
	c = find_inline(p, slot, k);
	if (!c || !is_stale(c, p, *slot, k))
		return c;

	if (expired(c, READ(c->state), READ(k->now)) || p->flags & PACKET_RST)
		expire(SLOT_INDEX(*slot));
	else
		p->flags |= PACKET_REUSES;

	return NULL;
}

/* transport handles a TCP, UDP or SCTP packet: it forwards it on its connection, or passes it to STAGE_NEW. */
static __always_inline int transport(struct context *ctx, struct packet *p)
{
	struct control *k = control();
	__u32 slot = 0;
	struct conn *c;

	if (!k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	/* Mark rules count their hits, so they must not see a packet that has a connection. */
	if (p->flags & PACKET_OPENS && !(READ(k->uses) & USES_MARKS)) {
		p->flags |= PACKET_UNSEARCHED;
		return tail_call_packet(ctx, p, STAGE_NEW);
	}

	c = find_current(p, &slot, k);
	return c ? forward_known(ctx, p, c, slot, k) : tail_call_packet(ctx, p, STAGE_NEW);
}

static __always_inline int direct(struct context *ctx, struct packet *p)
{
	int stopped = enter(ctx, p);
	enum parsed parsed;

	if (stopped)
		return stopped;

	parsed = parse(ctx, p);
	stopped = check_buffers(ctx, parsed, p);
	if (stopped)
		return stopped;
	if (parsed == PARSED_CHAIN)
		return tail_call_packet(ctx, p, STAGE_CHAIN);
	if (parsed == PARSED_TRANSPORT)
		note_chunk(ctx, p);

	begin(ctx, p);
	switch (parsed) {
	case PARSED_TRANSPORT:
		return transport(ctx, p);
	case PARSED_ICMP:
		return tail_call_packet(ctx, p, STAGE_ICMP);
	case PARSED_ARP:
		if (is_lapsed_arp(ctx))
			return finish(OUTCOME_DROP_LEASE, XDP_DROP);
		return finish(OUTCOME_PASS_OTHER, XDP_PASS);
	case PARSED_PROTOCOL:
		return finish(OUTCOME_PASS_PROTOCOL, XDP_PASS);
	case PARSED_MALFORMED:
		return finish(OUTCOME_PASS_MALFORMED, XDP_PASS);
	default:
		return finish(OUTCOME_PASS_OTHER, XDP_PASS);
	}
}

/* STAGE_FULL. */
SEC(HOOK_SECTION)
int full_path(struct context *ctx)
{
	struct packet p = {};
	int finished = direct(ctx, &p);

	return !AT_TC && finished == LEFT_TO_TC ? XDP_PASS : end(ctx, &p, finished);
}

/* resume takes a packet that the short path has admitted, or has counted for a tunnel, to the stage that goes on. */
static __always_inline int resume(struct context *ctx, struct scratch *s, int result, bool may_be_admitted)
{
	struct packet *p = &s->packet;
	int stopped;

	*p = (struct packet){};
	stopped = enter(ctx, p);
	if (stopped)
		return stopped;

	parse(ctx, p);
	hash_packet(p);

	if (!may_be_admitted || result != ADMITTED)
		return into_tunnel(ctx, p, -result, OUTCOME_FORWARD_TUNNEL);

	s->controller.index = 0;
	if (s->slot != NO_SERVER)
		return tail_call(ctx, STAGE_CONNECT);

	return s->service.flags & SERVICE_PERSISTENT ? tail_call(ctx, STAGE_PERSIST) : schedule(ctx, &s->service);
}

/* after_quick turns a result of the short path into the kernel's verdict, or goes on in another stage. */
static __always_inline int after_quick(struct context *ctx, int result, bool may_be_admitted)
{
	struct scratch *s;

	MERGE(result);
	if (likely(result > FULL_PATH))
		return verdict_of(result & 0xff);

	if (result == FULL_PATH) {
		jump(ctx, STAGE_FULL);
		return verdict_of(finish(OUTCOME_PASS_OTHER, XDP_PASS) & 0xff); /* without stages, the host stays reachable */
	}

	s = scratch();
	return s ? end(ctx, &s->packet, resume(ctx, s, result, may_be_admitted)) : verdict_of(XDP_DROP);
}

SEC(HOOK_SECTION)
int ENTRY(struct context *ctx)
{
	return after_quick(ctx, quick(ctx), false);
}

/* STAGE_OPEN. */
SEC(HOOK_SECTION)
int open_conn(struct context *ctx)
{
	return after_quick(ctx, quick_open(ctx), true);
}

/* STAGE_FLOOD. */
SEC(HOOK_SECTION)
int flood_syn(struct context *ctx)
{
	return after_quick(ctx, quick_flood(ctx), true);
}

/* STAGE_CHANGE. */
SEC(HOOK_SECTION)
int change_conn(struct context *ctx)
{
	return after_quick(ctx, quick_change(ctx), false);
}
