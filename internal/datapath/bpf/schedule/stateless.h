/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Forwarding without a table entry, when the table is full and no half-open connection can be ended. New connections
 * by direct routing go to a server chosen by the hash of their tuple; sh, dh, mh and fo make their usual choice.
 * Their later packets do the same while the table is full, and for a while after. A change of the server list moves
 * some of them. NAT can't work without an entry. */
#pragma once

#include "conn/connect.h"
#include "schedule/hashing.h"
#include "schedule/least.h"
#include "conn/unknown.h"

#define STATELESS_TRIES 64

/* overflowed reports whether connections without entries may be under way. */
static __always_inline bool overflowed(void)
{
	struct control *c = control();

	return c && READ(c->overflow);
}

/* note_overflow writes once in a tick, because every packet on every CPU reads control. */
static __always_inline void note_overflow(struct control *k)
{
	__u32 now;

	if (!k)
		return;

	now = READ(k->now) ?: 1;
	if (READ(k->overflow) != now)
		WRITE(k->overflow, now);
}

/* pick_by_hash returns the first server that accepts connections, starting at a position derived from the hash. */
static __always_inline __u32 pick_by_hash(const struct service *s, __u64 hash)
{
	struct block_head *head = block_head(s);
	__u32 i;

	if (!head || !READ(head->servers))
		return NO_SERVER;

	i = (hash >> 32) % READ(head->servers);
	for (__u32 try = 0; try < STATELESS_TRIES; try++, i++) {
		__u64 e = element(s->block + 1, i % (READ(head->servers) ?: 1));

		if (accepts(head, e))
			return ELEMENT_SLOT(e);
	}

	return NO_SERVER;
}

/* hash_client hashes only the client's address under the persistence mask, so that a client stays on one server. */
static __always_inline __u64 hash_client(const struct service *s, const struct packet *p)
{
	__u64 hash = mix(hash_seed, p->source.half[0] & s->mask.half[0]);

	return mix(mix(hash, p->source.half[1] & s->mask.half[1]), 0);
}

/* stateless_hash returns the hash for pick_by_hash. With ECMP it leaves out hash_seed, which differs between directors. */
static __always_inline __u64 stateless_hash(const struct service *s, const struct packet *p)
{
	if (s->flags & SERVICE_ECMP) {
		__u32 port = s->flags & SERVICE_PERSISTENT ? 0 : bpf_ntohs(p->sport);

		return (__u64)maglev_bucket(client_number(s, p) + port) << 32;
	}
	return s->flags & SERVICE_PERSISTENT ? hash_client(s, p) : p->hash;
}

/* pick_again returns the same server for each packet of a connection. */
static __always_inline __u32 pick_again(const struct service *s, const struct packet *p)
{
	switch (s->scheduler) {
	case SCHED_SH:
	case SCHED_DH:
	case SCHED_MH:
		return pick_table(s, p);
	case SCHED_FO:
		return pick_least(s, p->hash);
	default:
		return pick_by_hash(s, stateless_hash(s, p));
	}
}

static __always_inline int stateless(struct context *ctx, struct scratch *s)
{
	const struct packet *p = &s->packet;
	__u32 slot = pick_again(&s->service, p);
	struct dest *d = dest_at(slot);
	struct control *k;

	if (!slot || !d || !serves(d, &s->key) || sees_replies(d->forwarding) || p->flags & PACKET_QUOTED) {
		if (s->outcome == OUTCOME_PASS_NO_CONN && (k = control()))
			return no_connection(ctx, s, k);
		return finish(s->outcome == OUTCOME_DROP_HALF_OPEN ? OUTCOME_DROP_HALF_OPEN : OUTCOME_DROP_TABLE_FULL,
			      XDP_DROP);
	}

	count_in(slot, p->length);
	if (d->flags & DEST_LOCAL)
		return finish(OUTCOME_PASS_LOCAL_SERVER, XDP_PASS);
	if (from_here(p) && !ask_for_client(ctx, p, slot, 0))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (d->forwarding == FORWARD_TUNNEL)
		return into_tunnel(ctx, p, slot, OUTCOME_FORWARD_STATELESS);

	return to_server(ctx, p, d, d->port, FORWARD_STATELESS, now_ms());
}
