/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Finding a packet's connection: at its home, by its tag, or in the buckets. */
#pragma once

#include "fullnat/binding.h"
#include "table/set.h"

/* pin keeps a closed connection from being evicted while the caller uses it. It returns 0 if it is too late.
 *
 * An evicted entry is reused at once, so a reader can't rely on the resting time. If the connection has had a packet in
 * this tick, it is safe for QUIET_CLOSED. Otherwise pin and evict swap the same state word, and only one wins. The
 * packet clears the flag after it has set the time (next_state). */
__noinline int pin(__u32 index, __u64 found)
{
	struct conn *c = conn_at(index);

	if (!c)
		return 0;
#pragma nounroll
	for (int try = 0; try < SET_TRIES; try++) {
		bool recent = READ_ACQUIRE(c->seen) == now_ms();
		__u64 state = READ(c->state);

		if (!in_use(state) || STATE_GENERATION(state ^ found))
			return 0;
		if (recent || STATE_LIFE(state) == LIFE_NEW ||
		    __sync_val_compare_and_swap(&c->state, state, state | STATE_FLAG_PINNED) == state)
			break;
	}
	return 1;
}

/* matches compares the packet with the key of an entry whose state has been read with READ_ACQUIRE. The state is written
 * after the key, so the key of an entry in use is whole. */
static __always_inline bool matches(const struct conn *c, __u64 state, const struct packet *p, bool reply)
{
	return reply ? has_replies(c, state) && is_reverse(c, p) : is_forward(c, p);
}

/* belongs reports whether the packet belongs to an entry. slot is its index, with SLOT_REVERSE for a reply. */
__noinline int belongs(const struct packet *p, __u32 slot)
{
	struct conn *c = conn_at(SLOT_INDEX(slot));
	__u64 state;

	if (!c || !p)
		return 0;

	state = READ_ACQUIRE(c->state);
	if (!in_use(state))
		return 0;
	if (is_fullnat(state) && slot & SLOT_REVERSE ? !is_bound_reply(c, SLOT_INDEX(slot), state, p) :
						       !matches(c, state, p, slot & SLOT_REVERSE))
		return 0;

	return !is_closed(state) || pin(SLOT_INDEX(slot), state);
}

/* search_buckets returns the lower half of the packet's slot, or 0. */
__noinline __u32 search_buckets(const struct packet *p)
{
	if (!p)
		return 0; /* never true, but the verifier can't know */

	for (__u32 neighbour = 0; neighbour < 2; neighbour++) {
		struct bucket *b = bucket_at(p->hash, neighbour);
		__u64 signature = p->hash >> 32;

		if (!b)
			return 0;
		for (__u32 i = 0; i < BUCKET_SLOTS; i++) {
			__u64 word = READ(b->slot[i]);

			if (word >> 32 == signature && belongs(p, word))
				return word;
		}
	}

	return 0;
}

/* tagged_reply returns the slot of the tagged connection that the packet is a reply of, or 0. */
static __always_inline __u32 tagged_reply(const struct packet *p)
{
	__u64 word;
	__u32 index = tagged(destination_hash(p), &word);
	struct conn *c = index ? conn_at(index) : NULL;

	if (!c || READ(c->state) & STATE_FLAG_SUPERSEDED || !belongs(p, index | SLOT_REVERSE))
		return 0;
	return index | SLOT_REVERSE;
}

/* search returns the index of the packet's entry, with SLOT_REVERSE for a reply, or 0. */
__noinline __u32 search(const struct packet *p)
{
	__u64 word;
	__u32 slot;

	if (!p)
		return 0;

	slot = tagged(source_hash(p), &word);
	if (slot && belongs(p, slot))
		return slot;

	slot = tagged_reply(p);
	if (slot)
		return slot;

	return SPILLS(word) ? search_buckets(p) : 0;
}

/* find returns the entry that the packet belongs to, or NULL, and in *slot what search returns. */
static __always_inline struct conn *find(const struct packet *p, __u32 *slot)
{
	*slot = search(p);
	return *slot ? conn_at(SLOT_INDEX(*slot)) : NULL;
}

/* is_plain_match reports whether the packet belongs to an entry that needs no pin, and has not been superseded. */
static __always_inline bool is_plain_match(const struct conn *c, const struct packet *p, bool reply)
{
	__u64 state = READ_ACQUIRE(c->state);

	return STATE_LIFE(state) == LIFE_LIVE && !is_closed(state) && !(state & STATE_FLAG_SUPERSEDED) &&
	       matches(c, state, p, reply);
}

/* find_inline is find for the entry program. It needs no call for most packets, with a connection or without: where
 * the kernel guards returns against speculation, a call costs as much as this whole lookup. */
static __always_inline struct conn *find_inline(const struct packet *p, __u32 *slot, const struct control *k)
{
	__u64 hash = source_hash(p), word;
	struct conn *c = p->flags & PACKET_OPENS ? NULL : likely_conn(hash, p->sport, slot, k);

	if (c && is_plain_match(c, p, false))
		goto done;
	c = likely_conn(destination_hash(p), p->dport, slot, k);
	*slot |= SLOT_REVERSE;
	if (c && is_plain_match(c, p, true))
		goto done;
	if (c || tagged(hash, &word))
		*slot = search(p);
	else
		*slot = SPILLS(word) ? search_buckets(p) : 0;
	c = *slot ? conn_at(SLOT_INDEX(*slot)) : NULL;
done:
	MERGE(c);
	MERGE(*slot);
	return c;
}
