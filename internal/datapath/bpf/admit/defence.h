/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* ip_vs's defences (drop_entry, drop_packet, secure_tcp), which the timer updates every second. Mode 1 becomes mode
 * 2 (on) when memory is scarce, and goes back when it is not. Mode 3 is always on. Where ip_vs compares free pages
 * of memory with amemthresh, we compare free entries of the connection table. */
#pragma once

#include "table/half_open.h"

#define DEFENCE_INTERVAL 1000 /* ms */
#define DROP_TURNS 16       /* passes over the table, two seconds each, until every entry had its turn */

/* is_on reports whether a defence is active, and switches its mode between 1 and 2. */
static __always_inline bool is_on(struct control *c, enum tune tune, bool scarce)
{
	__u32 mode = tuned(c, tune);

	if (mode == 1 && scarce)
		__sync_val_compare_and_swap(&c->tune[tune], 1, 2);
	if (mode == 2 && !scarce)
		__sync_val_compare_and_swap(&c->tune[tune], 2, 1);
	return mode == 3 || (mode && scarce);
}

/* drop_rate_of returns N if every Nth new connection should be dropped, or 0. The fewer entries are free, the more
 * it drops. */
static __always_inline __u32 drop_rate_of(struct control *c, __u32 threshold, __u32 available)
{
	bool scarce = available < threshold;

	if (!is_on(c, TUNE_DROP_PACKET, scarce))
		return 0;
	if (tuned(c, TUNE_DROP_PACKET) == 3)
		return tuned(c, TUNE_AM_DROPRATE);
	return threshold / ((threshold - available) ?: 1);
}

__noinline int update_defences(struct control *c)
{
	__u32 zero = 0, available, threshold, defence = 0;
	struct pool *pl = bpf_map_lookup_elem(&pool, &zero);
	bool scarce;

	if (!pl || !c)
		return 0;

	available = READ(pl->live) < conn_capacity ? conn_capacity - (__u32)READ(pl->live) : 0;
	threshold = tuned(c, TUNE_AMEMTHRESH);
	scarce = available < threshold;
	if (is_on(c, TUNE_DROP_ENTRY, scarce))
		defence |= DEFENCE_ENTRIES;
	if (is_on(c, TUNE_SECURE_TCP, scarce))
		defence |= DEFENCE_STATES;

	WRITE(c->defence, defence);
	WRITE(c->drop_rate, drop_rate_of(c, threshold, available));
	return 0;
}

/* drop_turn returns which share of the entries drop_entry examines in this pass, or 0 if it is off. As in ip_vs,
 * that is about 1/32 of the entries per second. */
static __always_inline __u32 drop_turn(const struct control *c, __u64 pass)
{
	return READ(c->defence) & DEFENCE_ENTRIES ? 1 + pass % DROP_TURNS : 0;
}

static __always_inline bool is_dropped_entry(const struct conn *c, __u64 state, __u32 index, __u32 turn)
{
	return turn && index % DROP_TURNS + 1 == turn && is_expendable(c, state);
}

/* is_dropped reports whether drop_packet drops this new connection. */
static __always_inline bool is_dropped(struct control *k)
{
	__u32 rate = READ(k->drop_rate);

	return rate && __sync_fetch_and_add(&k->drop_count, 1) % rate == rate - 1;
}
