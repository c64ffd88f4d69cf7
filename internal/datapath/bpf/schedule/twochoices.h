/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* twos: of two servers drawn at random, each as likely as its weight says, the less loaded one. */
#pragma once

#include "schedule/least.h"

/* share_of maps a 32-bit random number to the range 1..sum. */
static __always_inline __u64 share_of(__u64 sum, __u32 random)
{
	__u64 all = sum + 1;
	/* (all * random) >> 32, computed in two parts because the product exceeds 64 bits. */
	__u64 share = (all >> 32) * random + ((all & 0xffffffff) * random >> 32);

	return share ?: 1; /* 0 would pick a leading server of weight 0 */
}

/* drawn_within_limits is drawn where servers have thresholds, so that the sums change with every packet. */
static __always_inline __u64 drawn_within_limits(__u32 block, __u32 random)
{
	struct walk w = { .least = ~0ull, .share = share_of(walk_all(block).sum, random) };
	__u32 found = walk(block, &w);

	return found ? element(block + 1, found - 1) : 0;
}

/* drawn picks a list element at random, in proportion to its weight. The block holds the running totals of the
 * weights after the list, and a binary search finds the first total that reaches the random share. */
static __always_inline __u64 drawn(__u32 block, const struct block_head *head, __u32 random)
{
	__u32 servers = READ(head->servers);
	__u32 sums = block + READ(head->table);
	__u64 share = share_of(element(sums, servers - 1), random);
	__u32 i = 0;

	for (__u32 step = MAX_SERVERS / 2; step; step /= 2) {
		if (step >= READ(head->servers)) /* read again, so that the verifier does not follow each length separately */
			continue;
		/* All ones if the next step totals exist and are all below the share. */
		__s64 below = IF_NEGATIVE((__s64)i + step - 1 - servers) &
			      IF_NEGATIVE(element(sums, i + step - 1) - share);

		i += step & below;
	}

	return element(block + 1, i);
}

/* overhead is the load of wlc: an active connection counts as much as 256 inactive ones. */
static __always_inline __u64 overhead(__u32 slot)
{
	struct dest_conns *n = bpf_map_lookup_elem(&dest_conns, &slot);
	__u64 word = n ? conns_in(n) : 0;

	return ((__u64)ACTIVE_CONNS(word) << 8) + INACTIVE_CONNS(word);
}

/* less_loaded returns the slot for two random numbers. The second wins only with less overhead for
 * its weight. */
__noinline __u32 less_loaded(__u32 block, __u32 first, __u32 second)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	__u64 a, b;

	if (!head || !READ(head->max_weight))
		return NO_SERVER;

	if (READ(head->rule) & RULE_LIMITS) {
		a = drawn_within_limits(block, first);
		b = drawn_within_limits(block, second);
	} else {
		a = drawn(block, head, first);
		b = drawn(block, head, second);
	}

	if (less(overhead(ELEMENT_SLOT(b)), ELEMENT_WEIGHT(b),
		 overhead(ELEMENT_SLOT(a)), ELEMENT_WEIGHT(a)))
		return ELEMENT_SLOT(b);

	return ELEMENT_SLOT(a);
}

static __always_inline __u32 pick_two(const struct service *s)
{
	return less_loaded(s->block, bpf_get_prandom_u32(), bpf_get_prandom_u32());
}
