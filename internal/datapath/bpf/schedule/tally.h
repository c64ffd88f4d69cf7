/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A server's counts of connections and templates.
 *
 * While the server is busy (batch.h), each CPU collects its changes in a tally: one word with the server's slot and three
 * differences. The CPU settles a tally when a difference would leave its byte. The timer closes all tallies ten times a
 * second, and Go adds those that are open.
 *
 * One CPU may settle a connection's end before another has settled its beginning, so a count can be below 0: see
 * thresholds.h. */
#pragma once

#include "schedule/batch.h"
#include "schedule/thresholds.h"

/* A difference is stored plus 128, at the place of its unit: CONNS_ACTIVE, CONNS_INACTIVE or TALLY_TEMPLATE. */
#define TALLY_TEMPLATE (1ull << 16)
#define TALLY_BYTES 0xff00ff00ffull
#define TALLY_ZERO 0x8000800080ull
#define TALLY_SLOT_SHIFT 44
#define TALLY_SLOT(tally) ((__u32)((tally) >> TALLY_SLOT_SHIFT))

#define TALLY_INTERVAL 100 /* ms */

/* A tally makes a total wrong by at most 256. A server with a smaller threshold than this for each CPU has none. */
#define TALLIED_THRESHOLD 4096

static __always_inline __s64 difference(__u64 tally, __u64 unit)
{
	return (__s64)(tally / unit & 0xff) - 128;
}

/* add_conns adds change to a server's connection counts. It is a full barrier. */
static __always_inline void add_conns(__u32 slot, const struct dest *d, __u64 change)
{
	struct dest_conns *n = bpf_map_lookup_elem(&dest_conns, &slot);
	__u64 before;

	if (!n)
		return;
	before = __sync_fetch_and_add(&n->word, change);
	MERGE(before); /* an add whose result is used is a full barrier */
	if (READ(d->upper) || overload_in(before))
		update_overload(n, d, before, before + change);
}

/* mark_dirty has the scheduler rescan a server's group. */
static __always_inline void mark_dirty(const struct dest *d)
{
	__u32 service = READ(d->service);
	__u64 *dirty = bpf_map_lookup_elem(&dirty_groups, &service);
	__u64 bit = 1ull << (READ(d->group) % GROUPS);

	if (dirty && !(READ(*dirty) & bit))
		__sync_fetch_and_or(dirty, bit);
}

static __always_inline void add_templates(__u32 slot, __u64 change)
{
	__u64 *n = change ? bpf_map_lookup_elem(&dest_persistent, &slot) : NULL;

	if (n)
		__sync_fetch_and_add(n, change);
}

/* settle_tally adds a tally that its row no longer holds to its server's counts. */
static __always_inline void settle_tally(__u64 tally, const struct dest *d)
{
	add_templates(TALLY_SLOT(tally), difference(tally, TALLY_TEMPLATE));
	add_conns(TALLY_SLOT(tally), d, difference(tally, CONNS_ACTIVE) + difference(tally, CONNS_INACTIVE) * CONNS_INACTIVE);
}

/* renew_tally opens this CPU's tally for a server with a first change, after settling the one before. It returns 0 if the
 * server can have none. A program that Go calls may be interrupted here, or move to another CPU. */
__noinline int renew_tally(__u32 slot, __u64 change)
{
	__u64 old, empty = (__u64)slot << TALLY_SLOT_SHIFT | TALLY_ZERO;
	struct batches *own = own_batches();
	struct dest *d = dest_at(slot);
	__u64 *row;

	if (!own || !d || READ(d->upper) - 1 < TALLIED_THRESHOLD * cpu_count - 1)
		return 0;

	row = &own->tallies[slot % BATCH_ROWS];
	old = READ(*row);
	if (old && (TALLY_SLOT(old) != slot || __sync_val_compare_and_swap(row, old, 0) != old))
		return 0;
	if (old)
		settle_tally(old, d);
	if (old && (READ(d->upper) || (__u64)(difference(old, CONNS_ACTIVE) + 64) > 128))
		mark_dirty(d); /* inactive connections alone can wait for the timer */
	if (__sync_val_compare_and_swap(row, 0, empty + change))
		return 0;

	WRITE(own->tallied, 1);
	return 1;
}

/* tally adds a change to this CPU's tally for a busy server. If it returns false, the caller has to count. */
static __always_inline bool tally(__u32 slot, __u64 change)
{
	struct batches *own = own_batches();
	__u64 *row, old;

	if (!own)
		return false;

	row = &own->tallies[slot % BATCH_ROWS];
	old = READ(*row);
	if (likely(((old + change) & ~TALLY_BYTES) == (__u64)slot << TALLY_SLOT_SHIFT))
		return __sync_val_compare_and_swap(row, old, old + change) == old;

	return renew_tally(slot, change);
}

/* count_conns adds change to a server's connection counts, where its scheduler will see it. */
static __always_inline void count_conns(__u32 slot, __u64 change)
{
	struct dest *d = dest_at(slot);

	if (!d || (is_busy(d) && tally(slot, change)))
		return;
	add_conns(slot, d, change);
	mark_dirty(d);
}

static __always_inline void count_persistent(__u32 slot, __s64 change)
{
	struct dest *d = dest_at(slot);

	if (!d || !is_busy(d) || !tally(slot, change * TALLY_TEMPLATE))
		add_templates(slot, change);
}

static long close_tally(__u32 row, __u32 *cpu)
{
	struct batches *of = bpf_map_lookup_elem(&cpu_batches, cpu);
	struct dest *d;
	__u64 tally;

	if (!of || !READ(of->tallies[row % BATCH_ROWS]))
		return 0;

	tally = __sync_lock_test_and_set(&of->tallies[row % BATCH_ROWS], 0);
	d = tally ? dest_at(TALLY_SLOT(tally)) : NULL;
	if (!d)
		return 0;

	settle_tally(tally, d);
	mark_dirty(d);
	return 0;
}

/* close_tallies closes the tallies of one CPU. That CPU sets tallied after it opens one, so none is left behind. */
__noinline int close_tallies(__u32 cpu)
{
	struct batches *of = bpf_map_lookup_elem(&cpu_batches, &cpu);

	if (of && READ(of->tallied) && __sync_lock_test_and_set(&of->tallied, 0))
		bpf_loop(BATCH_ROWS, close_tally, &cpu, 0);
	return 0;
}
