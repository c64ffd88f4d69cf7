/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Access rules on the short path. The search for a connection's rule runs about once a second. The packets in between
 * read its result from a cache, which any change of the rules invalidates at once. */
#pragma once

#include "admit/access.h"
#include "hook/enter.h"

#define ADMISSION_BITS 16
#define ADMISSION_RULE_BITS 18
_Static_assert(2 * MAX_ACCESS_RULES <= 1 << ADMISSION_RULE_BITS, "a rule's row does not fit");

/* By the low bits of an entry's index: a hash of all that the decision depends on, and below it the row of the rule that
 * allowed the connection, or NO_RULE. It is one word, so CPUs can share it. No client can choose the hash's input. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* 1 << ADMISSION_BITS with the first rule */
	__type(key, __u32);
	__type(value, __u64);
} admissions SEC(".maps"); /* programs */

/* The hits on the short path, by 1 + a rule's row / HITS_PER_ROW. They add to the rule's own. */
#define HITS_PER_ROW 256
struct rule_hits {
	__u32 of[HITS_PER_ROW];
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1); /* grows with the first rule */
	__type(key, __u32);
	__type(value, struct rule_hits);
} rule_hits SEC(".maps"); /* programs; Go clears the inactive half */

/* count_quick_hit needs no atomic operation, except to carry into the rule's count. It counts NO_RULE too, which
 * is cheaper than a branch that the CPU can't predict. */
static __always_inline void count_quick_hit(__u32 rule)
{
	__u32 row = 1 + rule / HITS_PER_ROW;
	struct rule_hits *hits = bpf_map_lookup_elem(&rule_hits, &row);

	if (hits && unlikely(!++hits->of[rule % HITS_PER_ROW]))
		count_hits(rule, 1ull << 32);
}

#define DENIED (~0u)

/* search_rule returns the row of the rule that allows the frame, NO_RULE, or DENIED. It counts no hit. It also returns
 * DENIED for a source with a long chain of rules, which leaves that to the full path. */
__noinline __u32 search_rule(struct context *ctx)
{
	struct control *k = control();
	struct packet p = {};
	__u32 found;

	if (!k || parse(ctx, &p) != PARSED_TRANSPORT)
		return DENIED;
	found = try_first_rules(&p, arrival_interface(ctx, k), READ(k->access) & 1);
	return !is_decided(found) || found & RULE_DENIES ? DENIED : RULE_ROW(found);
}

/* admitting_rule is search_rule for a client's packet of a connection. The second is part of the hash because rules
 * expire. Go raises control.changes before it switches to new rules. */
static __always_inline __u32 admitting_rule(struct context *ctx, __u32 index, __u64 state, const struct control *k)
{
	const __u64 rule_mask = (1 << ADMISSION_RULE_BITS) - 1;
	__u32 row = index % (1 << ADMISSION_BITS), rule;
	__u64 *cached = bpf_map_lookup_elem(&admissions, &row);
	__u64 rules = mix(hash_seed, (__u64)(READ(k->changes) + READ(k->second)) << 32 | READ(k->access));
	__u64 in = removed_vlan(k) ?: ingress_ifindex_of(ctx);
	__u64 flow = (state & STATE_GENERATION_BITS) ^ in << (28 - ADMISSION_BITS) ^ index >> ADMISSION_BITS;
	__u64 hash = (rules ^ flow) * 0x9e3779b97f4a7c15ull & ~rule_mask, word;

	if (!cached)
		return DENIED;

	word = READ(*cached) ^ hash;
	if (likely(word <= rule_mask))
		return word;

	rule = search_rule(ctx);
	if (rule != DENIED)
		WRITE(*cached, hash | rule);

	return rule;
}
