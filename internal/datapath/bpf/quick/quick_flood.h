/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The short path for a SYN in a flood, which gets no entry: see schedule/stateless.h. It has the same two ways out as
 * quick_open.h. */
#pragma once

#include "observe/end.h"
#include "quick/quick_open.h"
#include "schedule/stateless.h"

/* is_known reports whether a SYN belongs to a connection. In so full a table, may_be_known would say so of every fifth. */
static __always_inline bool is_known(struct plain f, __u64 hash)
{
	struct packet p;
	bool has_tag;
	__u64 word;

	has_tag = tagged(hash, &word) || may_be_from_server(f);
	if (!has_tag && !SPILLS(word))
		return false;

	p = plain_packet(f);
	hash_packet(&p);
	return has_tag ? search(&p) : search_buckets(&p);
}

/* stateless_server is pick_again for the schedulers that quick_pick runs. */
static __always_inline __u32 stateless_server(struct plain f, const struct service *s, struct pick pick)
{
	struct packet p = plain_packet(f);

	if (s->scheduler == SCHED_MH)
		return pick.slot;
	if (s->scheduler == SCHED_FO || s->flags & SERVICE_ECMP)
		return NO_SERVER;

	hash_packet(&p);
	return pick_by_hash(s, p.hash);
}

/* send_stateless is stateless for a server with a lane, and a SYN that the flight recorder has no room for. In any other
 * case it returns ADMITTED. */
static __always_inline int send_stateless(struct context *ctx, struct plain f, const struct service_key *key, __u32 slot,
					  struct control *k)
{
	struct packet p = plain_packet(f);
	struct dest *d = dest_at(slot);
	struct lane *l;
	__u64 state;

	if (!slot || !d || !serves(d, key) || sees_replies(READ(d->forwarding)))
		return ADMITTED;

	p.event = EVENT_SYN;
	state = first_state(&p, d, d->port ? 0 : STATE_FLAG_OWN_PORT, k);
	MERGE(state);
	l = usable_lane(ctx, f, as_established(state, d, k), slot, k);
	if (!l || (l->way != LANE_ROUTE && l->way != LANE_IPIP) || !skip_note(OUTCOME_FORWARD_STATELESS, k))
		return ADMITTED;

	note_overflow(k);
	count_in(slot, p.length);

	if (l->way == LANE_ROUTE) {
		lower_ttl(ctx, f.data, f.family);
		address_by_lane(f.data, l);
	} else if (AT_TC || !wrap(ctx, f, l, d)) {
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	}

	return finish(OUTCOME_FORWARD_STATELESS, lane_verdict(l));
}

static __always_inline int flood_as(struct context *ctx, struct plain f)
{
	struct control *k = control();
	struct service_key key = {};
	struct service *service;
	struct dest *picked;
	struct pick pick;
	__u64 hash;
	int result;
	__u32 slot;

	if (!k || !shows_headers(ctx, f))
		return FULL_PATH;

	hash = plain_hash(f, SOURCE);
	service = plain_service(f, &key, k);
	if (!service || is_known(f, hash) || !admits(ctx, f, &key, arrival_interface(ctx, k), k))
		return FULL_PATH;

	/* As on the full path, the scheduler runs first: it may refuse the client. */
	pick = quick_pick(f, service, hash, k);
	MERGE(pick.slot);
	MERGE(pick.tournament);
	picked = dest_at(pick.slot);
	if (!pick.slot || !picked || !serves(picked, &key))
		return admitted(service, &key, pick.slot);
	if (pick.tournament == BUSY_SERVICE)
		keep_busy(picked, READ(k->now));

	slot = stateless_server(f, service, pick);
	MERGE(slot);
	result = send_stateless(ctx, f, &key, slot, k);
	return likely(result != ADMITTED) ? result : admitted(service, &key, pick.slot);
}

/* quick_flood takes a plain SYN while is_flooded. */
static __always_inline int quick_flood(struct context *ctx)
{
	void *data = (void *)(long)ctx->data;

	if (is_v4_frame(ctx))
		return flood_as(ctx, (struct plain){ data, FAMILY_V4, IPPROTO_TCP });
	return flood_as(ctx, (struct plain){ data, FAMILY_V6, IPPROTO_TCP });
}
