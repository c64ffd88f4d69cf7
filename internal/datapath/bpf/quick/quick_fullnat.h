/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* FULLNAT on the short path: prefetching its lines, and finding the connection of a plain reply. NAT64 takes the full path.
 *
 * A CPU waits for several cache lines at once only if it asks for them within a few dozen instructions. At that point we
 * don't know the packet's method yet, so we guess from the packets before it. */
#pragma once

#include "schedule/batch.h"
#include "quick/plain.h"

/* prefetch_home_and_port is prefetch_home. After a FULLNAT connection it also starts to fetch the home's binding, and the
 * buckets that the server of that connection will need for its next one. */
static __always_inline void prefetch_home_and_port(__u64 hash)
{
	struct batches *own = has_fullnat ? own_batches() : NULL;
	__u64 next = own ? own->reply_hash : 0;
	struct binding *b = next ? binding_at(home_of(hash)) : NULL;

	prefetch_home(hash);
	if (!own || !b)
		return;

	WRITE(b->pad[0], 0); /* see prefetch_entry */
	prefetch_bucket(next, 0);
	prefetch_bucket(next, 1);
	own->reply_hash = 0;
}

/* prefetch_binding starts to fetch the binding of a client's home, if this CPU has needed one in this tick. */
static __always_inline void prefetch_binding(struct plain f, const struct control *k)
{
	struct batches *own = has_fullnat && unlikely(READ(k->cold_table)) ? own_batches() : NULL;
	struct binding *b = own && own->bound_at == READ(k->now) ? binding_at(home_of(plain_hash(f, SOURCE))) : NULL;

	if (b)
		(void)READ(b->port);
}

static __always_inline void note_bound(const struct control *k)
{
	struct batches *own = unlikely(READ(k->cold_table)) ? own_batches() : NULL;

	if (own)
		own->bound_at = READ(k->now);
}

/* bound_index returns the entry that probably has the frame as its reply, or 0. It reads one bucket, and only for a
 * sender that may be a FULLNAT server: see spill_replies. */
static __always_inline __u32 bound_index(struct plain f)
{
	__u64 *set = set_of(home_of(plain_hash(f, SOURCE)));
	struct packet p = plain_packet(f);
	struct bucket *b;
	__u64 hash, word;

	if (!set || SPILLS(READ(*set)) != SPILLS_FOREVER)
		return 0;
	hash = hash_tuple(&p.source, &p.destination, *(pair32 *)plain_ports(f), f.protocol | f.family << 8);
	b = bucket_at(hash, 0);
	if (!b)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < BUCKET_SLOTS; i++) {
		word = READ(b->slot[i]);
		if (likely(!((word ^ hash) >> 32)))
			return SLOT_INDEX(word);
	}
	return 0;
}

/* bound_server returns the server of a FULLNAT connection if the frame is its reply, and otherwise NULL.
 * Acquire the state first: see likely_conn. */
static __always_inline struct dest *bound_server(struct plain f, const struct conn *c, __u32 index, __u64 state)
{
	struct binding *b = binding_at(index);
	struct dest *d;

	if (!b || !is_fullnat(state) || !has_kind(f, c) || b->port != plain_ports(f)[DESTINATION] ||
	    !has_addr(f, DESTINATION, &b->addr))
		return NULL;
	d = dest_at(c->dest);
	return d && d->rip_family == f.family && server_port(c, d, state) == plain_ports(f)[SOURCE] &&
	       has_addr(f, SOURCE, &d->addr) ? d : NULL;
}
