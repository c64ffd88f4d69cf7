/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The schedulers, which pick exactly as ip_vs does: the list has the newest server first, ties go to list order, and
 * a server of weight 0 gets nothing. Package schedule has slow Go models of them. */
#pragma once

#include "schedule/thresholds.h"
#include "hook/stages.h"

#define NO_SERVER 0 /* slot 0 is reserved */

/* stage_of returns the stage that runs a scheduler. */
static __always_inline enum stage stage_of(__u8 scheduler)
{
	switch (scheduler) {
	case SCHED_RR:
	case SCHED_WRR:
		return STAGE_WALK;
	case SCHED_SH:
	case SCHED_DH:
	case SCHED_MH:
		return STAGE_TABLE;
	case SCHED_LBLC:
	case SCHED_LBLCR:
	case SCHED_TWOS:
		return STAGE_RAND;
	default:
		return STAGE_LEAST;
	}
}

/* schedule hands a packet on to its service's scheduler. A tail call with a constant stage is a direct jump. */
static __always_inline int schedule(struct context *ctx, const struct service *service)
{
	switch (stage_of(service->scheduler)) {
	case STAGE_WALK:
		return tail_call(ctx, STAGE_WALK);
	case STAGE_TABLE:
		return tail_call(ctx, STAGE_TABLE);
	case STAGE_RAND:
		return tail_call(ctx, STAGE_RAND);
	default:
		return tail_call(ctx, STAGE_LEAST);
	}
}

static __always_inline struct block_head *block_head(const struct service *s)
{
	__u32 key = s->block;

	return bpf_map_lookup_elem(&blocks, &key);
}

/* element returns word i of the array that starts at chunk first. Outside the map it returns 0: no server, no
 * weight. */
static __always_inline __u64 element(__u32 first, __u32 i)
{
	__u32 key = first + i / CHUNK_WORDS;
	struct chunk *c = bpf_map_lookup_elem(&blocks, &key);

	return c ? READ(c->word[i % CHUNK_WORDS]) : 0;
}

/* accepts reports whether the server of a list element accepts new connections. */
static __always_inline bool accepts(const struct block_head *head, __u64 e)
{
	return ELEMENT_WEIGHT(e) && !(READ(head->rule) & RULE_LIMITS && is_overloaded(ELEMENT_SLOT(e)));
}

/* Long lists are walked a stretch at a time, by functions that the verifier goes through once. */
#define STRETCH 32
#define WALK_ON (1ull << 63) /* set in a cursor: this stretch had no match, so continue */

/* next_in_stretch advances wrr's cursor to the next server whose weight is at least the current weight. That falls
 * by one step at each end of the list, and then restarts at the maximum. rr is the same with step and maximum 1.
 *
 * It has no branches except the last, because each one costs the verifier a pending state in every round. */
__noinline __u64 next_in_stretch(__u32 block, __u64 cursor)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	__s64 weight = cursor >> 32;
	__u32 i = (__u32)cursor;

	if (!head || !READ(head->max_weight))
		return 0;

	for (__u32 round = 0; round < STRETCH; round++, i++) {
		/* All ones if i is in the list. The length is read again in each round, so that the verifier does not follow
		 * each possible length separately. */
		__s64 inside = IF_NEGATIVE((__s64)i - READ(head->servers));
		__s64 used_up;
		struct chunk *c;
		__u32 key;

		i &= inside;
		weight -= READ(head->step) & ~inside;
		used_up = IF_NEGATIVE(weight - 1);
		weight = (weight & ~used_up) | (READ(head->max_weight) & used_up);
		key = block + 1 + i / CHUNK_WORDS;
		c = bpf_map_lookup_elem(&blocks, &key);
		if (!c)
			return 0;
		if (ELEMENT_WEIGHT(READ(c->word[i % CHUNK_WORDS])) >= (__u64)weight)
			return (__u64)weight << 32 | (i + 1);
	}

	return WALK_ON | (__u64)weight << 32 | i;
}

/* next_in_list returns the cursor after the next pick, or 0. Two passes always find one, as the largest weight is never
 * below max_weight. */
static __always_inline __u64 next_in_list(__u32 block, __u64 cursor)
{
#pragma nounroll
	for (__u32 walked = 0; walked < 2 * MAX_SERVERS + 2; walked += STRETCH) {
		cursor = next_in_stretch(block, cursor & ~WALK_ON);
		if (!(cursor & WALK_ON))
			return cursor;
	}
	return 0;
}

/* usable_weight returns the weight of server i of a block, 0 if it is overloaded, or -1 if there is no such server.
 * Like next_in_stretch, it avoids branches that continue. */
static __always_inline __s64 usable_weight(__u32 block, __u32 i)
{
	__u32 key = block + 1 + i / CHUNK_WORDS;
	struct chunk *c = bpf_map_lookup_elem(&blocks, &key);
	struct dest_conns *n;
	__u32 slot;
	__u64 e;

	if (!c)
		return -1;

	e = READ(c->word[i % CHUNK_WORDS]);
	slot = ELEMENT_SLOT(e);
	n = bpf_map_lookup_elem(&dest_conns, &slot);
	if (!n)
		return -1;

	return ELEMENT_WEIGHT(e) & ~overload_in(READ(n->word));
}

/* A walk through the servers that are not at their thresholds. */
struct walk {
	__u64 least; /* stop at a server of at least this weight */
	__u64 share; /* or where the weights add up to this; ~0: never */
	__u64 sum;   /* of the weights so far */
	__u64 most;  /* the largest of them */
	__u32 next;  /* position in the list */
	__u32 stopped; /* at the server before next */
};

/* walk_stretch returns 1 if the walk goes on. */
__noinline int walk_stretch(__u32 block, struct walk *w)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);

	if (!head || !w)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < STRETCH; i++) {
		__s64 weight = w->next < READ(head->servers) ? usable_weight(block, w->next++) : -1;

		if (weight < 0)
			return 0;
		w->sum += weight;
		w->most += (weight - w->most) & IF_NEGATIVE(w->most - weight);
		if ((__u64)weight >= w->least || w->sum >= w->share) {
			w->stopped = 1;
			return 0;
		}
	}
	return 1;
}

/* walk returns 1 + the position where it stopped, or 0 at the end of the list. */
__noinline __u32 walk(__u32 block, struct walk *w)
{
	if (!w)
		return 0;
#pragma nounroll
	for (__u32 walked = 0; walked < MAX_SERVERS; walked += STRETCH)
		if (!walk_stretch(block, w))
			break;
	return w->stopped ? w->next : 0;
}

static __always_inline struct walk walk_all(__u32 block)
{
	struct walk w = { .least = ~0ull, .share = ~0ull };

	walk(block, &w);
	return w;
}

/* next_from finds the first server from position i on whose weight is at least least. It returns 1 + its position,
 * or 0. */
static __always_inline __u32 next_from(__u32 block, __u32 i, __u64 least)
{
	struct walk w = { .least = least, .share = ~0ull, .next = i };

	return least ? walk(block, &w) : 0;
}

/* fitting lowers weight by whole steps until it is at most most. A result of 0 or less means that no server fits. */
static __always_inline __s64 fitting(__s64 weight, __s64 step, __s64 most)
{
	return weight > most ? weight - (__s64)((__u64)(weight - most + step - 1) / (__u64)step * step) : weight;
}

/* next_within_limits is next_in_list for servers with thresholds, where the current weight may have to fall by
 * several steps. If all servers are overloaded, it returns a cursor without a position, or 0 to leave the cursor
 * alone: ip_vs goes back to the head of the list, unless it was in the last pass of a round. */
__noinline __u64 next_within_limits(__u32 block, __u64 cursor)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	__s64 weight = cursor >> 32;
	__u32 step, most, highest, found;

	if (!head)
		return 0;

	highest = READ(head->max_weight);
	step = READ(head->step);
	if (!highest || !step)
		return 0;

	found = next_from(block, (__u32)cursor, weight);
	if (found)
		return (__u64)weight << 32 | found;

	most = walk_all(block).most;
	if (!most)
		return (__u32)cursor && weight <= step ? 0 : (__u64)highest << 32;

	weight = fitting(weight - step, step, most);
	if (weight <= 0)
		weight = fitting(highest, step, most);

	return (__u64)weight << 32 | next_from(block, 0, weight);
}

/* next_neighbour is the first step of next_in_list, without a call. It returns 0 if that step finds no server. */
static __always_inline __u64 next_neighbour(const struct block_head *head, __u32 block, __u64 cursor)
{
	__s64 weight = cursor >> 32;
	__u32 i = cursor;

	if (i >= READ(head->servers)) {
		i = 0;
		weight -= READ(head->step);
	}

	if (weight <= 0)
		weight = READ(head->max_weight);
	if (!READ(head->max_weight) || ELEMENT_WEIGHT(element(block + 1, i)) < (__u64)weight)
		return 0;

	return (__u64)weight << 32 | (i + 1);
}

static __always_inline __u64 next_pick(const struct block_head *head, __u32 block, __u64 cursor)
{
	if (READ(head->rule) & RULE_LIMITS)
		return next_within_limits(block, cursor);
	return next_neighbour(head, block, cursor) ?: next_in_list(block, cursor);
}

/* pick_walk implements rr and wrr. A pick counts once its compare-and-swap of the cursor succeeds. After three lost
 * races, which is rare, it uses its pick anyway, and two connections go to the same server. */
static __always_inline __u32 pick_walk(const struct service *s)
{
	struct block_head *head = block_head(s);
	__u64 cursor = 0;

	if (!head)
		return NO_SERVER;

	for (int try = 0; try < 3; try++) {
		__u64 old = READ(head->cursor);

		cursor = next_pick(head, s->block, old);
		if (!cursor || __sync_val_compare_and_swap(&head->cursor, old, cursor) == old)
			break;
	}

	return (__u32)cursor ? ELEMENT_SLOT(element(s->block + 1, (__u32)cursor - 1)) : NO_SERVER;
}

/* pick_neighbour is pick_walk for servers without thresholds, without a call. It returns NO_SERVER, and leaves the cursor
 * alone, if the next server is not the pick or if other CPUs were faster twice. */
static __always_inline __u32 pick_neighbour(struct block_head *head, __u32 block)
{
	__u64 old = READ(head->cursor);

	if (READ(head->rule) & RULE_LIMITS)
		return NO_SERVER;
#pragma nounroll
	for (int try = 0; try < 2; try++) {
		__u64 cursor = next_neighbour(head, block, old), found;

		if (!cursor)
			break;
		found = __sync_val_compare_and_swap(&head->cursor, old, cursor);
		if (found == old)
			return ELEMENT_SLOT(element(block + 1, (__u32)cursor - 1));
		old = found;
	}
	return NO_SERVER;
}
