/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The schedulers that compare costs: lc, wlc, sed, nq, fo and ovf.
 *
 * After its server list, a block holds a tournament tree. The first round has the best server of each group, and
 * each further round has the best of each chunk of the round before, until one chunk is left. A new connection
 * rescans the groups whose counts have changed and updates their paths to the top: three chunks at most. */
#pragma once

#include "schedule/schedule.h"

#define ROUNDS 3 /* CHUNK_MINIMA to this power is GROUPS */

/* When two CPUs update the tournament at once, the slower may leave a stale result. So each group is also rescanned
 * by one in RESCAN_EVERY new connections. */
#define RESCAN_EVERY 1024
#define NO_RESCAN (RESCAN_EVERY - 1) /* as the hash of a connection */

/* less reports whether cost_a / weight_a < cost_b / weight_b, by cross-multiplication. A server of weight 0 is never
 * less, and any other server is less than the "none" candidate (cost 1, weight 0). */
static __always_inline bool less(__u64 cost_a, __u64 weight_a, __u64 cost_b, __u64 weight_b)
{
	return cost_a * weight_b < cost_b * weight_a;
}

/* A candidate: a server, and what it costs. */
struct candidate {
	__u64 cost;
	__u64 element; /* as in the list */
};

/* none returns the candidate that any server beats. It is read from the head, so that the verifier treats it as
 * unknown from the start and sees every loop round as equal to the one before. */
static __always_inline struct candidate none(const struct block_head *head)
{
	return (struct candidate){ READ(head->none_cost), READ(head->none) };
}

/* better returns other if it costs less at the given weight, and otherwise best. So the first of equal candidates
 * wins. */
static __always_inline struct candidate better(struct candidate best, struct candidate other,
					       __u64 weight)
{
	return less(other.cost, weight, best.cost, ELEMENT_WEIGHT(best.element)) ? other : best;
}

static __always_inline __u64 cost_of(const struct block_head *head, __u32 rule, __u64 conns)
{
	if (rule & RULE_IDLE_FIRST && !(__u32)conns)
		return 0;
	return (__u64)(__u32)conns * head->active_cost + INACTIVE_CONNS(conns) * head->inactive_cost +
	       head->base_cost;
}

static __always_inline void note_slack(struct block_head *head, __u32 group, __u64 any)
{
	__u64 bit = 1ull << (group % GROUPS);

	if (!any == !(READ(head->slack) & bit))
		return;
	if (any)
		__sync_fetch_and_or(&head->slack, bit);
	else
		__sync_fetch_and_and(&head->slack, ~bit);
}

/* A block that the first release wrote has no step: its groups have 16 servers, and it has the first round only. */
static __always_inline __u32 group_size(const struct block_head *head)
{
	return READ(head->step) ?: 16;
}

/* best_in returns the best of a chunk and a candidate. Unused minima have weight 0. */
static __always_inline struct candidate best_in(const struct minima *m, struct candidate best)
{
#pragma unroll
	for (__u32 i = 0; i < CHUNK_MINIMA; i++) {
		struct candidate other = { READ(m->of[i].cost), READ(m->of[i].element) };

		best = better(best, other, ELEMENT_WEIGHT(other.element));
	}
	return best;
}

/* update_tournament stores a group's best server, and propagates the winners up to the last round. */
static __always_inline void update_tournament(__u32 block, const struct block_head *head, __u32 place, struct candidate best)
{
	__u32 round = block + head->table;
	__u32 last = (READ(head->servers) - 1) / group_size(head); /* the round's last place */

	for (int i = 0; i < ROUNDS; i++) {
		__u32 key = round + place / CHUNK_MINIMA;
		struct minima *m = bpf_map_lookup_elem(&blocks, &key);

		if (!m)
			return;
		WRITE(m->of[place % CHUNK_MINIMA].cost, best.cost);
		WRITE(m->of[place % CHUNK_MINIMA].element, best.element);
		last /= CHUNK_MINIMA;
		if (!last || !READ(head->step))
			return;
		best = best_in(m, none(head));
		place /= CHUNK_MINIMA;
		round += last + 1;
	}
}

/* rescan_group recomputes the best server of a group; of equal ones the first in the list wins. It returns 0 if the
 * list has no such group. */
__noinline int rescan_group(__u32 block, __u32 group)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	struct candidate best;
	__u32 at, end;
	__u64 slack;

	if (!head)
		return 0;
	at = group * group_size(head);
	end = at + group_size(head);
	if (end > head->servers)
		end = head->servers;
	if (at >= end)
		return 0;
	best = none(head);
	slack = READ(head->none);
#pragma nounroll
	for (__u32 i = 0; i < GROUP_SERVERS && at + i != end; i++) {
		__u64 e = element(block + 1, at + i);
		__u64 conns, weight = ELEMENT_WEIGHT(e);
		__u32 rule, slot = ELEMENT_SLOT(e);
		struct dest_conns *n = bpf_map_lookup_elem(&dest_conns, &slot);

		if (!n)
			return 0;
		conns = conns_in(n);
		rule = READ(head->rule);
		weight &= ~IF_NEGATIVE(conns); /* CONNS_OVERLOAD */
		if (rule & RULE_SLACK)
			slack |= IF_NEGATIVE(2 * (__u64)(__u32)conns - weight);
		if (rule & RULE_OVERFLOW)
			weight &= ~IF_NEGATIVE(weight - (__u32)conns);
		best = better(best, (struct candidate){ cost_of(head, rule, conns), e }, weight);
	}
	if (READ(head->rule) & RULE_SLACK)
		note_slack(head, group, slack);
	update_tournament(block, head, group, best);
	return 1;
}

/* rescan_dirty rescans the groups whose bits are set in dirty. */
__noinline int rescan_dirty(__u32 block, __u64 dirty)
{
#pragma nounroll
	for (__u32 i = 0; i < GROUPS && dirty; i++, dirty &= dirty - 1)
		if (!rescan_group(block, __builtin_ctzll(dirty)))
			break;
	return 0;
}

/* winner returns the slot of the last round's best server. */
static __always_inline __u32 winner(__u32 block, const struct block_head *head)
{
	__u32 key = block + READ(head->chunks) - 1;
	struct minima *m = bpf_map_lookup_elem(&blocks, &key);

	return m ? ELEMENT_SLOT(best_in(m, none(head)).element) : NO_SERVER;
}

/* least_of_groups finds the same server from the first round alone. */
__noinline __u32 least_of_groups(__u32 block)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	struct candidate best;

	if (!head)
		return NO_SERVER;
	best = none(head);
#pragma nounroll
	for (__u32 group = 0; group < GROUPS && group * group_size(head) < READ(head->servers); group += CHUNK_MINIMA) {
		__u32 key = block + head->table + group / CHUNK_MINIMA;
		struct minima *m = bpf_map_lookup_elem(&blocks, &key);

		if (!m)
			break;
		best = best_in(m, best);
	}
	return ELEMENT_SLOT(best.element);
}

/* rescan_changed rescans the groups that changed since its last call. That is usually one group, which gets a
 * shortcut because calls are expensive. */
static __always_inline void rescan_changed(__u32 block, __u32 id)
{
	__u64 *dirty = bpf_map_lookup_elem(&dirty_groups, &id);
	__u64 bits = dirty && READ(*dirty) ? __sync_lock_test_and_set(dirty, 0) : 0;

	if (bits & (bits - 1))
		rescan_dirty(block, bits);
	else if (bits)
		rescan_group(block, __builtin_ctzll(bits));
}

/* pick_least returns the slot of the cheapest server. A newly activated list has no minima until Go marks it dirty a
 * moment later, so if there is no winner, all groups are rescanned. hash differs from connection to connection. */
static __always_inline __u32 pick_least(const struct service *s, __u64 hash)
{
	struct block_head *head = block_head(s);
	__u32 slot;

	if (!head || !READ(head->max_weight))
		return NO_SERVER;
	if (hash % RESCAN_EVERY < GROUPS)
		rescan_group(s->block, hash % RESCAN_EVERY);

	rescan_changed(s->block, s->id);
	slot = READ(head->step) ? winner(s->block, head) : least_of_groups(s->block);
	if (slot)
		return slot;

	rescan_dirty(s->block, ~0ull);
	return least_of_groups(s->block);
}
