/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The connection table (docs/design/maps.md#the-connection-table): find.h looks connections up, alloc.h takes entries and
 * insert.h publishes them. This file ends them. */
#pragma once

#include "table/find.h"
#include "table/half_open.h"
#include "table/tags.h"
#include "schedule/tally.h"

/* controller_of returns the template that a connection belongs to, or NULL if that entry has been reused. */
static __always_inline struct conn *controller_of(__u32 index)
{
	struct controller *owner = bpf_map_lookup_elem(&controllers, &index);
	struct conn *t = owner ? conn_at(READ(owner->index)) : NULL;

	if (!t || STATE_GENERATION(READ(t->state)) != READ(owner->generation))
		return NULL;
	return t;
}

/* count_end subtracts an ended connection or template from its server's counts. */
static __always_inline void count_end(const struct conn *c, __u32 index, __u32 slot, __u64 state)
{
	struct conn *t;

	if (c->family & FAMILY_TEMPLATE) {
		count_persistent(slot, -1);
		return;
	}

	count_conns(slot, state & STATE_FLAG_INACTIVE ? -CONNS_INACTIVE : -CONNS_ACTIVE);
	if (!(state & STATE_FLAG_CONTROLLED))
		return;

	t = controller_of(index);
	if (t)
		__sync_fetch_and_add(&t->hop, -CONTROLLED_ONE - (state & STATE_FLAG_INACTIVE ? 0 : CONTROLLED_ACTIVE));
}

/* end_entry ends a LIVE connection or template by swapping its state word for a DEAD or FREE one. The winner of the swap
 * retracts the entry, moves the counters and gets 1. The caller has acquired the state, or has the entry from find. */
__noinline int end_entry(__u32 index, __u64 state, __u64 ended)
{
	struct conn *c = conn_at(index);
	__u64 tag, forward, reverse;
	struct dest *d;
	__u32 slot;

	if (!c || STATE_LIFE(state) != LIFE_LIVE)
		return 0;

	/* Read these before the swap: if we are preempted after it, the entry may be reused. */
	tag = tag_of(index);
	slot = READ(c->dest);
	d = dest_at(slot);
	forward = hash_forward(c);
	reverse = !d ? 0 : is_fullnat(state) ? hash_binding(c, index, d, state) : hash_reverse(c, d, state);

	if (__sync_val_compare_and_swap(&c->state, state, ended) != state)
		return 0;

	if (tag >= TAG_CLIENT) {
		retract_tag(index, tag);
	} else {
		retract(forward, slot_word(forward, index));
		if (STATE_FORWARD(state) == FORWARD_MASQ)
			retract(reverse, slot_word(reverse, index | SLOT_REVERSE));
	}

	if (is_fullnat(state))
		retract(reverse, slot_word(reverse, index | SLOT_REVERSE));

	count_half_open(state, 0);
	count_end(c, index, slot, state);
	return 1;
}

/* expire_if ends an entry, provided that its state word is still state. */
static __always_inline int expire_if(__u32 index, __u64 state)
{
	return end_entry(index, state, with_life(state, LIFE_DEAD));
}

/* expire ends an entry that find has returned. */
__noinline int expire(__u32 index)
{
	struct conn *c = conn_at(index);

	return c ? expire_if(index, READ_ACQUIRE(c->state)) : 0;
}

/* unpublish hides an entry from its client's packets. hash is that of its tuple. */
static __always_inline void unpublish(__u32 index, __u64 hash)
{
	__u64 tag = tag_of(index);

	if (tag >= TAG_CLIENT)
		retract_tag(index, tag);
	else
		retract(hash, slot_word(hash, index));
}
