/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Half-open connections have seen only a SYN. Forged addresses can create any number of them, so they are limited to
 * a share of the table (half_open_max). They are counted only when a connection's state changes, not for other
 * packets. */
#pragma once

#include "table/credit.h"

/* SCTP's INIT1 and INIT have the numbers of the two TCP states. UDP connections and templates never have these states. */
static __always_inline bool is_half_open(__u64 state)
{
	return (1 << TCP_SYN_RECV | 1 << TCP_SYNACK | 1 << SCTP_COOKIE_SENT) >> (state & STATE_MASK) & 1;
}

/* count_half_open updates the count for a state change. A state of 0 means no connection. */
static __always_inline void count_half_open(__u64 before, __u64 after)
{
	__u32 change = (__u32)is_half_open(after) - (__u32)is_half_open(before);
	struct pool *pl;

	if (!change)
		return;
	pl = the_pool();
	if (pl)
		__sync_fetch_and_add(&pl->half_open, change);
}

/* move_half_open is count_half_open for a program that handles a packet. */
static __always_inline void move_half_open(__u64 before, __u64 after)
{
	if (is_half_open(before) && !is_half_open(after))
		return_credit();
	else if (!is_half_open(before) && is_half_open(after))
		spend_credit(false, true);
}

/* half_open_full reports whether half-open connections have reached their share. CPUs that check at the same time
 * may each add one more. */
static __always_inline bool half_open_full(const struct control *k)
{
	struct pool *pl = the_pool();
	__u32 percent = tuned(k, TUNE_HALF_OPEN_MAX);
	__u64 share = (__u64)conn_capacity * percent / 100;

	return pl && percent < 100 && (__s32)READ(pl->half_open) >= (__s64)share;
}

/* has_spare reports whether a quarter of the table is free. A replaced half-open connection leaves an entry that
 * rests for seconds, so a flood of replacements would use up all free entries. */
static __always_inline bool has_spare(void)
{
	struct pool *pl = the_pool();

	return pl && READ(pl->live) < conn_capacity - conn_capacity / 4;
}

/* is_flooded reports whether a SYN can neither get an entry of its own, nor replace a half-open connection. */
static __always_inline bool is_flooded(const struct control *k)
{
	return !has_spare() && half_open_full(k);
}

/* is_expendable reports whether an entry may be ended to make room: a half-open connection, or the template of a
 * client that never completed a handshake. An established connection is never ended for a SYN. */
static __always_inline bool is_expendable(const struct conn *c, __u64 state)
{
	if (STATE_LIFE(state) != LIFE_LIVE)
		return false;
	if (c->family & FAMILY_TEMPLATE)
		return !(state & STATE_ASSURED) && !CONTROLLED(READ(c->hop));
	return is_half_open(state);
}
