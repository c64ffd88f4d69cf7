/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Thresholds: a server that has reached its upper one (-x) takes no new connections until it has fewer than
 * the lower one (-y), or without that than three quarters of the upper. Active and inactive ones count. */
#pragma once

#include "maps.h"

/* conns_in returns a server's counts. An active count that a tally has left below 0 (tally.h) is returned as 0. */
static __always_inline __u64 conns_in(const struct dest_conns *n)
{
	__u64 word = READ(n->word);
	__s64 active = (__s32)word;

	return word - (active & IF_NEGATIVE(active));
}

static __always_inline __s64 total_conns(__u64 word)
{
	return (__s64)(__s32)word + INACTIVE_CONNS(word - (__s32)word);
}

/* update_overload sets or clears a server's overload flag after its connection counts changed from before to after. */
static __always_inline void update_overload(struct dest_conns *n, const struct dest *d, __u64 before,
				  __u64 after)
{
	__u32 upper = READ(d->upper), lower = READ(d->lower);
	__s64 total = total_conns(after);

	if (total > total_conns(before)) {
		if (upper && total >= upper && !(before & CONNS_OVERLOAD))
			__sync_fetch_and_or(&n->word, CONNS_OVERLOAD);
		return;
	}
	if (total == total_conns(before) || !(before & CONNS_OVERLOAD))
		return;
	if (lower ? total < lower : total * 4 < (__s64)upper * 3 || !upper)
		__sync_fetch_and_and(&n->word, ~CONNS_OVERLOAD);
}

/* is_overloaded reports whether a server has reached its upper threshold. */
static __always_inline bool is_overloaded(__u32 slot)
{
	struct dest_conns *n = bpf_map_lookup_elem(&dest_conns, &slot);

	return n && READ(n->word) & CONNS_OVERLOAD;
}
