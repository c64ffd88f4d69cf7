/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Thresholds: a server that has reached its upper one (-x) takes no new connections until it has fewer than
 * the lower one (-y), or without that than three quarters of the upper. Active and inactive ones count. */
#pragma once

#include "maps/maps.h"

/* Tallies (tally.h) can leave either count below 0 for a moment. It then borrows from the bits above it, so the highest bit
 * of the inactive count inverts CONNS_OVERLOAD. */
#define CONNS_BELOW_0 (1ull << 62 | 1ull << 31)

static __always_inline __s64 active_in(__u64 word)
{
	return (__s32)word;
}

static __always_inline __s64 inactive_in(__u64 word)
{
	return (__s64)((word - active_in(word)) << 1) >> 33;
}

/* overload_in returns all ones if the server is overloaded, and 0 otherwise. */
static __always_inline __s64 overload_in(__u64 word)
{
	return IF_NEGATIVE(word ^ word << 1);
}

static __always_inline __u64 at_least_0(__s64 n)
{
	return n & ~IF_NEGATIVE(n);
}

/* conns_in returns a server's word with no count below 0. */
static __always_inline __u64 conns_in(const struct dest_conns *n)
{
	__u64 word = READ(n->word);

	if (unlikely(word & CONNS_BELOW_0))
		word = (overload_in(word) & CONNS_OVERLOAD) | at_least_0(inactive_in(word)) << 32 | at_least_0(active_in(word));
	MERGE(word);
	return word;
}

static __always_inline __s64 total_conns(__u64 word)
{
	return active_in(word) + inactive_in(word);
}

static __always_inline void set_overload(struct dest_conns *n, __u64 word, bool overloaded)
{
	if (overloaded != (word >> 62 & 1))
		__sync_fetch_and_or(&n->word, CONNS_OVERLOAD);
	else
		__sync_fetch_and_and(&n->word, ~CONNS_OVERLOAD);
}

/* update_overload sets or clears a server's overload flag after its connection counts changed from before to after. */
static __always_inline void update_overload(struct dest_conns *n, const struct dest *d, __u64 before,
				  __u64 after)
{
	__u32 upper = READ(d->upper), lower = READ(d->lower);
	__s64 total = total_conns(after);

	if (total > total_conns(before)) {
		if (upper && total >= upper && !overload_in(before))
			set_overload(n, after, true);
		return;
	}

	if (total == total_conns(before) || !overload_in(before))
		return;
	if (lower ? total < lower : total * 4 < (__s64)upper * 3 || !upper)
		set_overload(n, after, false);
}

/* is_overloaded reports whether a server has reached its upper threshold. */
static __always_inline bool is_overloaded(__u32 slot)
{
	struct dest_conns *n = bpf_map_lookup_elem(&dest_conns, &slot);

	return n && overload_in(READ(n->word));
}
