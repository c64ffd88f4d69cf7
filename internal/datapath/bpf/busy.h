/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The schedulers of a busy service (batch.h). Each CPU has its own position in the list, and writes nothing else. */
#pragma once

#include "least.h"
#include "tally.h"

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

static __always_inline __u64 at_least_0(__s64 n)
{
	return n & ~IF_NEGATIVE(n);
}

/* estimated returns server i of a list, with weight 0 if it is overloaded. Its cost assumes that each CPU's tally is like
 * this one's. Otherwise all CPUs would fill the same gap. */
static __always_inline struct candidate estimated(const struct batches *own, const struct block_head *head, __u32 block,
						  __u32 i)
{
	__u64 e = element(block + 1, i), conns, tally, active, inactive;
	__u32 slot = ELEMENT_SLOT(e);
	struct dest_conns *n = bpf_map_lookup_elem(&dest_conns, &slot);

	if (!n)
		return none(head);
	conns = READ(n->word);
	tally = READ(own->tallies[slot % BATCH_ROWS]);
	if (TALLY_SLOT(tally) != slot)
		tally = TALLY_ZERO;
	MERGE(tally);
	active = at_least_0((__s32)conns + difference(tally, CONNS_ACTIVE) * cpu_count);
	inactive = at_least_0(INACTIVE_CONNS(conns) + difference(tally, CONNS_INACTIVE) * cpu_count);
	return (struct candidate){ cost_of(head, READ(head->rule), inactive << 32 | active), e & ~(IF_NEGATIVE(conns) << 32) };
}

/* pick_cheaper is lc, wlc, sed and nq for a busy service. It compares the next server of the list with the cheapest one
 * that it remembers (Mitzenmacher, Prabhakar and Shah, "Load balancing with memory", 2002). The cursor has the position
 * of that one above the position of the next. It returns NO_SERVER if neither accepts a connection. */
__noinline __u32 pick_cheaper(__u32 block, __u32 service)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	struct batches *own = own_batches();
	struct candidate next, kept;
	__u32 i, remembered;
	struct pace *p;

	if (!head || !own || !READ(head->servers))
		return NO_SERVER;
	p = &own->paces[service % PACE_ROWS];
	i = (__u32)p->cursor < READ(head->servers) ? p->cursor : 0;
	remembered = p->cursor >> 32 < READ(head->servers) ? p->cursor >> 32 : 0;
	next = estimated(own, head, block, i);
	kept = estimated(own, head, block, remembered);
	if (less(next.cost + head->active_cost, ELEMENT_WEIGHT(next.element), kept.cost, ELEMENT_WEIGHT(kept.element)) ||
	    !ELEMENT_WEIGHT(kept.element))
		remembered = i;
	p->cursor = (__u64)remembered << 32 | (i + 1);
	if (!ELEMENT_WEIGHT(next.element))
		return ELEMENT_WEIGHT(kept.element) ? ELEMENT_SLOT(kept.element) : NO_SERVER;
	return ELEMENT_SLOT(better(next, kept, ELEMENT_WEIGHT(kept.element)).element);
}

/* pick_busy_least is pick_cheaper, except for fo and ovf: they must find the highest weight. */
static __always_inline __u32 pick_busy_least(const struct service *s)
{
	return s->scheduler == SCHED_FO || s->scheduler == SCHED_OVF ? NO_SERVER : pick_cheaper(s->block, s->id);
}
