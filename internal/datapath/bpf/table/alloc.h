/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Allocating an entry for a new connection: a free one or, in a full table, that of a closed connection. */
#pragma once

#include "table/inherit.h"
#include "table/table.h"

#define FREE_SEARCH 2048     /* sets that are searched for a free entry */
#define VICTIM_SEARCH 128    /* sets that are searched for closed connections */
#define VICTIM_CHOICE 4      /* the search stops at this many candidates */
#define QUIET_CLOSED 100     /* ms without a packet before TIME_WAIT and CLOSE may be evicted */
#define QUIET_FIN_WAIT 10000 /* ms; here one side may still be sending */

/* The state of a search through the sets, which starts at the client's own. */
struct set_walk {
	__u32 start; /* a set */
	__u32 now;
	__u32 index; /* the best entry so far; 0: none */
	__u32 overdue;
	__u32 candidates;
};

/* walk_set returns the set of a step. The stride is a prime above any number of sets, so no set comes twice. */
static __always_inline __u32 walk_set(const struct set_walk *w, __u32 step)
{
	return (w->start + step * 2654435761ull) % set_count();
}

static long claim_next(__u32 step, struct set_walk *w)
{
	w->index = claim(first_entry(walk_set(w, step + 1)));
	return w->index ? 1 : 0;
}

/* overdue returns for how many ms an entry could have been evicted, plus 1; 0 if it must stay. */
static __always_inline __u32 overdue(const struct conn *c, __u64 state, __u32 now)
{
	__s32 quiet = (state & STATE_MASK) == TCP_FIN_WAIT ? QUIET_FIN_WAIT : QUIET_CLOSED;
	__s32 idle = now - READ(c->seen);

	if (STATE_LIFE(state) != LIFE_LIVE || !is_closed(state) || state & STATE_FLAG_PINNED || idle < quiet)
		return 0;
	return idle - quiet + 1;
}

/* weigh_victim notes an entry if it is the oldest closed one so far. */
__noinline int weigh_victim(struct set_walk *w, __u32 index)
{
	struct conn *c = conn_at(index);
	__u32 time = c && w ? overdue(c, READ(c->state), w->now) : 0;

	if (!time)
		return 0;

	w->candidates++;
	if (time > w->overdue) {
		w->overdue = time;
		w->index = index;
	}

	return 0;
}

static long weigh_next(__u32 step, struct set_walk *w)
{
	__u32 first = first_entry(walk_set(w, step));

	for (__u32 i = 0; i < SET_ENTRIES; i++)
		weigh_victim(w, first + i);
	return w->candidates >= VICTIM_CHOICE ? 1 : 0;
}

/* evict ends a closed connection, and returns 1 if the caller now owns its entry. No other CPU can take it: its life
 * is FREE, which the sweep ignores, but its tag is not. No other CPU is reading it either: see pin. */
__noinline int evict(__u32 index, __u32 now)
{
	struct conn *c = conn_at(index);
	struct batches *own = own_batches();
	__u64 state;

	if (!c || !own)
		return 0;

	state = READ_ACQUIRE(c->state);
	if (!overdue(c, state, now) || tag_of(index) == TAG_INHERITED || !end_entry(index, state, freed(state)))
		return 0;

	__sync_fetch_and_add(&own->evicted, 1);
	if (!overdue(c, state, now)) {
		/* A packet pinned and unpinned it just before our swap, and may still read it. It has to rest. */
		WRITE(c->state, with_life(state, LIFE_DEAD));
		return 0;
	}

	vacate(c, index, TAG_TAKEN);
	return 1;
}

/* take_closed evicts the oldest closed connection near a home entry, and returns its index or 0. After a failed
 * search, the rest of the tick looks at only one set, so that a table full of open connections does not make each
 * SYN expensive. */
__noinline __u32 take_closed(__u32 home, __u32 now)
{
	struct set_walk w = { .start = set_number(home), .now = now };
	struct room *r = the_room();

	if (!r)
		return 0;

	if (READ(r->barren) == now)
		weigh_next(0, &w);
	else
		bpf_loop(VICTIM_SEARCH, weigh_next, &w, 0);

	if (!w.index && READ(r->barren) != now)
		WRITE(r->barren, now);

	return w.index && evict(w.index, now) ? w.index : 0;
}

/* take_elsewhere returns a free entry outside a full set, or 0. The last few of a large table are not worth a search. */
__noinline __u32 take_elsewhere(__u32 home)
{
	struct set_walk w = { .start = set_number(home), .index = take_inherited() };
	struct pool *pl = the_pool();

	if (!w.index && pl && READ(pl->live) < conn_capacity - conn_capacity / FREE_SEARCH)
		bpf_loop(FREE_SEARCH, claim_next, &w, 0);
	return w.index;
}

/* take_entry returns the index of a FREE entry that the caller owns, or 0 if the table is full. A program that handles a
 * packet may count it on credit. */
static __always_inline __u32 take_entry(__u64 hash, __u32 now, bool on_credit)
{
	__u32 home = home_of(hash);
	__u32 index = claim(home) ?: take_elsewhere(home);
	struct pool *pl;

	if (!index)
		return take_closed(home, now) ?: take_closed(home, now); /* two CPUs may have chosen the same */

	if (on_credit)
		spend_credit(true, false);
	else if ((pl = the_pool()))
		__sync_fetch_and_add(&pl->live, 1);

	return index;
}

static __always_inline __u32 alloc_entry(__u64 hash, __u32 now)
{
	return take_entry(hash, now, false);
}

/* release frees an entry that has rested. Only the sweep calls it. */
static __always_inline void release(struct conn *c, __u32 index, __u64 state)
{
	struct pool *pl = the_pool();

	WRITE(c->state, freed(state));
	if (pl)
		__sync_fetch_and_add(&pl->live, -1);
	if (vacate(c, index, TAG_FREE) == TAG_INHERITED)
		count_migrated();
}

/* half_open_age returns 1 + the ms since the last packet for an expendable entry, and 0 for any other. */
__noinline __u32 half_open_age(__u32 index, __u32 now)
{
	struct conn *c = conn_at(index);
	__s32 idle;

	if (!c || !is_expendable(c, READ(c->state)))
		return 0;
	idle = now - READ(c->seen);
	return idle > 0 ? idle + 1 : 1;
}

/* end_half_open ends the oldest half-open connection in a client's set, and returns 1 if there was one. Its entry
 * rests, because the handshake's next packet may be on another CPU. */
__noinline int end_half_open(__u64 hash, __u32 now)
{
	__u32 first = first_entry(set_number(home_of(hash)));
	__u64 oldest = 0, state; /* age << 32 | index */
	struct conn *c;

	for (__u32 i = 0; i < SET_ENTRIES; i++) {
		__u64 entry = (__u64)half_open_age(first + i, now) << 32 | (first + i);

		oldest = entry > oldest ? entry : oldest;
	}

	c = conn_at(oldest);
	if (!c)
		return 0;

	state = READ_ACQUIRE(c->state);
	return is_expendable(c, state) && expire_if(oldest, state);
}
