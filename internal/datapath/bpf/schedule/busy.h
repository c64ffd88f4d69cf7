/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The schedulers of a busy service (batch.h). Each CPU has its own position in the list, and writes nothing else. */
#pragma once

#include "schedule/least.h"
#include "schedule/tally.h"

/* own_cursor returns this CPU's cursor for rr and wrr. CPUs begin at different servers. A cursor outlasts its list, so
 * that frequent changes favour no server, and its weight may then be too high. */
static __always_inline __u64 own_cursor(const struct pace *p, const struct block_head *head)
{
	__u64 cursor = p->cursor, most = READ(head->max_weight);

	if (unlikely(!cursor))
		cursor = most << 32 | (__u64)bpf_get_smp_processor_id() * READ(head->servers) / cpu_count;
	return cursor >> 32 > most ? most << 32 | (__u32)cursor : cursor;
}

/* move_to stores a cursor that a walk has returned, and returns its server. */
static __always_inline __u32 move_to(struct pace *p, __u32 block, __u64 cursor)
{
	if (!(__u32)cursor)
		return NO_SERVER;
	p->cursor = cursor;
	return ELEMENT_SLOT(element(block + 1, (__u32)cursor - 1));
}

/* pick_own_walk is pick_walk for a busy service. */
static __always_inline __u32 pick_own_walk(const struct service *s, struct pace *p)
{
	struct block_head *head = block_head(s);

	return head ? move_to(p, s->block, next_pick(head, s->block, own_cursor(p, head))) : NO_SERVER;
}

/* pick_own_neighbour is pick_neighbour for a busy service. */
static __always_inline __u32 pick_own_neighbour(const struct block_head *head, __u32 block, struct pace *p)
{
	if (READ(head->rule) & RULE_LIMITS)
		return NO_SERVER;
	return move_to(p, block, next_neighbour(head, block, own_cursor(p, head)));
}

/* estimated returns server i of a list, or none if that accepts no connection. Its cost assumes that each CPU's tally is
 * like this one's. Otherwise all CPUs would fill the same gap. */
static __always_inline struct candidate estimated(const struct batches *own, const struct block_head *head, __u32 block,
						  __u32 i)
{
	__u64 e = element(block + 1, i), conns, tally, active, inactive;
	__u32 slot = ELEMENT_SLOT(e);
	struct dest_conns *n = bpf_map_lookup_elem(&dest_conns, &slot);

	if (!n)
		return none(head);

	conns = READ(n->word);
	if (i >= READ(head->servers) || !ELEMENT_WEIGHT(e) || overload_in(conns))
		return none(head);

	tally = READ(own->tallies[slot % BATCH_ROWS]);
	if (TALLY_SLOT(tally) != slot)
		tally = TALLY_ZERO;

	MERGE(tally);
	active = at_least_0(active_in(conns) + difference(tally, CONNS_ACTIVE) * cpu_count);
	inactive = at_least_0(inactive_in(conns) + difference(tally, CONNS_INACTIVE) * cpu_count);
	return (struct candidate){ cost_of(head, READ(head->rule), inactive << 32 | active), e };
}

#define GOLDEN_STEP 0x9e3779b9u /* through a list, so that servers which were added together don't come together */
#define MOST_MISSES 32

static __always_inline bool is_cheaper(struct candidate a, struct candidate b)
{
	return less(a.cost, ELEMENT_WEIGHT(a.element), b.cost, ELEMENT_WEIGHT(b.element));
}

/* pick_cheaper is lc, wlc, sed and nq for a busy service. It compares one more server with the two cheapest that it
 * remembers (Mitzenmacher, Prabhakar and Shah, "Load balancing with memory", 2002). It returns NO_SERVER if it finds too
 * few servers that accept connections. */
__noinline __u32 pick_cheaper(__u32 block, __u32 service)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	struct batches *own = own_batches();
	struct candidate best, second, next;
	struct pace *p;
	__u32 i;

	if (!head || !own)
		return NO_SERVER;

	p = &own->paces[service % PACE_ROWS];
	best = estimated(own, head, block, p->best);
	second = estimated(own, head, block, p->second);
	if (is_cheaper(second, best)) {
		next = best, best = second, second = next;
		i = p->best, p->best = p->second, p->second = i;
	}

	p->phase += GOLDEN_STEP;
	i = (__u64)p->phase * READ(head->servers) >> 32;
	next = estimated(own, head, block, i);
	if (!ELEMENT_WEIGHT(next.element))
		return ++p->misses > MOST_MISSES ? NO_SERVER : ELEMENT_SLOT(best.element);

	p->misses = 0;
	if (i != p->best && (p->second == p->best || !is_cheaper(second, next)))
		p->second = i;

	return ELEMENT_SLOT(is_cheaper(best, next) ? best.element : next.element);
}

/* pick_busy_least is pick_cheaper, except for fo and ovf: they must find the highest weight. */
static __always_inline __u32 pick_busy_least(const struct service *s)
{
	return s->scheduler == SCHED_FO || s->scheduler == SCHED_OVF ? NO_SERVER : pick_cheaper(s->block, s->id);
}
