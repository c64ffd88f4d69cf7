/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Upgrading the table of a version without sets, which keeps a free list and has all connections in the buckets.
 *
 *   1. Go gives each entry TAG_INHERITED and each set one spill. So the new programs find no free tag, take
 *      entries from the free list and use the buckets, just like the old programs that run beside them.
 *   2. The new timer starts when the old programs are gone. It moves the free list into the sets, and counts
 *      each inherited connection as a spill. No connection moves.
 *   3. When no inherited tag is left, it takes the extra spill from each set.
 *
 * Only the timer changes an inherited tag, and nothing adds to the free list from step 2 on. */
#pragma once

#include "table/tags.h"

#define INHERIT_SLICE 1024 /* entries or sets in one turn of the timer */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct room);
} rooms SEC(".maps"); /* programs; Go before an upgrade */

static __always_inline struct room *the_room(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&rooms, &zero);
}

/* take_inherited returns the index of an entry from the free list, or 0. */
__noinline __u32 take_inherited(void)
{
	struct pool *pl = the_pool();
	struct room *r = the_room();
	__u32 index;

	if (!pl || !r || !READ(r->inherited))
		return 0;
#pragma nounroll
	for (int try = 0; try < 32; try++) {
		__u64 head = READ(pl->head);
		struct conn *c = conn_at(head);

		if (!(__u32)head || !c)
			break;
		/* c->dest is stale if another CPU takes c first. Then the count of pops differs, and the swap fails. */
		if (__sync_val_compare_and_swap(&pl->head, head, ((head >> 32) + 1) << 32 | READ(c->dest)) == head)
			return head;
	}
	if (READ(pl->fresh) >= conn_capacity)
		return 0;
	index = __sync_fetch_and_add(&pl->fresh, 1) + 1;
	if (index <= conn_capacity)
		return index;
	__sync_fetch_and_add(&pl->fresh, -1);
	return 0;
}

static __always_inline void count_migrated(void)
{
	struct room *r = the_room();

	if (r)
		WRITE(r->inherited, r->inherited - 1);
}

/* migrate_entry turns an inherited connection into a spilled one. It may end meanwhile, but it keeps its key: only the
 * timer releases it, and evict leaves it alone until the tag has changed. */
static __always_inline void migrate_entry(const struct conn *c, __u32 index, __u64 state)
{
	struct dest *d = dest_at(READ(c->dest));

	count_spill(home_of(conn_hash(c)), 1);
	if (d && has_replies(c, state))
		spill_replies(c, d, state);
	retag(index, TAG_INHERITED, TAG_SPILLED);
	count_migrated();
}

/* migrate_next frees one inherited entry or, when none is left, removes the extra spill from one set. It returns 1
 * if there was nothing to do. */
static long migrate_next(__u32 step, void *unused)
{
	__u32 index = take_inherited();
	struct room *r = the_room();

	if (index) {
		retag(index, TAG_INHERITED, TAG_FREE);
		count_migrated();
		return 0;
	}

	if (!r || r->inherited || !r->unsettled)
		return 1;

	count_spill(first_entry(--r->unsettled), -1);
	return 0;
}

/* migrate_slice migrates up to INHERIT_SLICE entries or sets, and reports whether more work is ready. */
static __always_inline bool migrate_slice(void)
{
	return bpf_loop(INHERIT_SLICE, migrate_next, NULL, 0) == INHERIT_SLICE;
}
