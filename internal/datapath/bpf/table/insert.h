/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Publishing a new entry, while another CPU may do the same for the same key.
 *
 * Each CPU publishes first, by a tag or a slot, and then looks for rivals. Both are full barriers, so at least one
 * of two sees the other. A CPU that spills counts that in the set before it publishes. So one that sets the tag and sees
 * no spill in the same swap need not read the buckets: any rival comes later, and sees the tag. */
#pragma once

#include "fullnat/ports.h"

#define TAG_POSITION (-1) /* ranks before all slots of the buckets */

enum inserted {
	INSERTED,
	INSERTED_BY_RIVAL,
	INSERT_NO_SLOT,
	INSERT_NO_REPLY_SLOT, /* it was LIVE, and has been ended */
};

/* loses_to resolves a race with an entry that may have the same key, and returns 1 if the rival wins. A LIVE rival
 * always wins. Of two NEW entries the lower position wins and kills the other, whose confirm then fails: exactly one
 * of the two swaps succeeds. */
__noinline int loses_to(const struct packet *p, __u32 rival, int rival_ranks_first)
{
	struct conn *c = conn_at(rival);
	__u64 state;

	if (!c || !p)
		return 0;

	state = READ_ACQUIRE(c->state);
	if (!in_use(state) || !is_forward(c, p))
		return 0;
	if (STATE_LIFE(state) == LIFE_LIVE || rival_ranks_first)
		return 1;

	return STATE_LIFE(__sync_val_compare_and_swap(&c->state, state, with_life(state, LIFE_DEAD))) == LIFE_LIVE;
}

/* has_lost resolves the races with all rivals of a published entry, and returns 1 if one of them wins. */
__noinline int has_lost(const struct packet *p, __u32 index, int position)
{
	__u32 rival;
	__u64 word;

	if (!p)
		return 1; /* never true, but the verifier can't know */

	rival = tagged(source_hash(p), &word);
	if (rival && rival != index && loses_to(p, rival, true))
		return 1;

	for (__u32 neighbour = 0; neighbour < 2; neighbour++) {
		struct bucket *b = bucket_at(p->hash, neighbour);

		if (!b)
			return 1;
		for (__u32 i = 0; i < BUCKET_SLOTS; i++) {
			word = READ(b->slot[i]);
			if (word >> 32 != p->hash >> 32 || (__u32)word == index || word & SLOT_REVERSE)
				continue;
			if (loses_to(p, word, IF_NEGATIVE((__s64)(neighbour * BUCKET_SLOTS + i) - position)))
				return 1;
		}
	}

	return 0;
}

/* confirm makes the entry LIVE and counts it at its server. It counts from the word that it swapped, because the
 * next packet may change the state at once. It returns false if a rival killed the entry meanwhile. */
static __always_inline bool confirm(struct conn *c, __u64 state, __u32 slot)
{
	if (__sync_val_compare_and_swap(&c->state, state, with_life(state, LIFE_LIVE)) != state)
		return false;
	if (c->family & FAMILY_TEMPLATE)
		count_persistent(slot, 1);
	else
		count_conns(slot, state & STATE_FLAG_INACTIVE ? CONNS_INACTIVE : CONNS_ACTIVE);
	return true;
}

/* supersede takes the replies from an older connection whose replies look the same: its client has begun a new one from
 * the same port to another VIP, and the server knows only one. ip_vs finds the newest, too.
 *
 * If a tagged and a spilled connection begin at once, the spilled one sets the other's flag before it publishes its
 * slot. So the tagged one can't find that slot and miss its own flag, and one of them keeps the replies. */
__noinline int supersede(__u32 index)
{
	struct conn *c = conn_at(index), *older;
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	struct packet reply = {};
	__u32 slot;

	if (!d)
		return 0;

	reply.source = d->addr;
	reply.destination = c->client;
	reply.sport = server_port(c, d, READ(c->state));
	reply.dport = c->cport;
	reply.protocol = c->protocol;
	reply.family = c->family;
	hash_packet(&reply);
	slot = tagged_reply(&reply);
	if (!slot || SLOT_INDEX(slot) == index)
		slot = search_buckets(&reply);

	older = conn_at(SLOT_INDEX(slot));
	if (!older || !(slot & SLOT_REVERSE) || READ(c->state) & STATE_FLAG_SUPERSEDED)
		return 0;
	if (STATE_LIFE(READ(older->state)) == LIFE_LIVE) /* a NEW one has yet to swap its word */
		__sync_fetch_and_or(&older->state, STATE_FLAG_SUPERSEDED);

	return retract(reply.hash, slot_word(reply.hash, slot));
}

/* publish_reverse gives a spilled NAT connection a slot for its replies. It returns 1 on success. */
__noinline int publish_reverse(__u32 index, __u64 state)
{
	struct conn *c = conn_at(index);
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	__u64 hash, word;

	if (!d)
		return 0;

	hash = hash_reverse(c, d, state);
	word = slot_word(hash, index | SLOT_REVERSE);
	spill_replies(c, d, state);

	if (publish(hash, word) < 0)
		return 0;

	/* If the connection ended before this slot existed, nothing else will clear the slot. */
	if (STATE_LIFE(READ(c->state)) != LIFE_LIVE) {
		retract(hash, word);
		return 0;
	}

	return 1;
}

/* spill publishes an entry in the buckets. It returns the position, or -1 if they are full. */
static __always_inline int spill(const struct packet *p, __u32 index)
{
	if (tag_of(index) != TAG_INHERITED) {
		count_spill(home_of(source_hash(p)), 1);
		retag(index, TAG_TAKEN, TAG_SPILLED);
	}
	return publish(p->hash, slot_word(p->hash, index));
}

/* insert_among_others is the slow path of insert, for an entry without a tag or in a set with spills. */
__noinline int insert_among_others(const struct packet *p, __u32 index, __u64 state, __u64 has_tag)
{
	struct conn *c = conn_at(index);
	int position = TAG_POSITION;

	if (!c || !p)
		return INSERT_NO_SLOT;

	if (!has_tag && (position = spill(p, index)) < 0) {
		WRITE(c->state, with_life(state, LIFE_DEAD));
		return INSERT_NO_SLOT;
	}

	if (has_lost(p, index, position) || !confirm(c, state, c->dest)) {
		unpublish(index, p->hash);
		/* If a rival has killed it, the sweep may have it already. */
		__sync_val_compare_and_swap(&c->state, state, with_life(state, LIFE_DEAD));
		return INSERTED_BY_RIVAL;
	}

	if (!has_replies(c, state))
		return INSERTED;

	supersede(index);
	if (has_tag || publish_reverse(index, state))
		return INSERTED;

	expire(index);
	return INSERT_NO_REPLY_SLOT;
}

/* insert_uncounted is insert, except that the caller counts a half-open connection if has_lived. */
static __always_inline enum inserted insert_uncounted(const struct packet *p, __u64 hash, struct conn *c, __u32 index,
						      __u64 state)
{
	__u64 set;

	WRITE_RELEASE(c->state, state);
	set = publish_tag(hash, index, false);
	if (set && !SPILLS(set) && confirm(c, state, c->dest))
		return INSERTED;
	return insert_among_others(p, index, state, set);
}

static __always_inline bool has_lived(enum inserted inserted)
{
	return inserted == INSERTED || inserted == INSERT_NO_REPLY_SLOT;
}

/* insert publishes an entry that is filled with the packet's tuple, makes it LIVE and counts it. hash is the
 * client's hash, and state is a NEW state word. After a failure the sweep frees the entry. */
static __always_inline enum inserted insert(const struct packet *p, __u64 hash, struct conn *c, __u32 index,
					    __u64 state)
{
	enum inserted inserted = insert_uncounted(p, hash, c, index, state);

	if (has_lived(inserted))
		count_half_open(0, state);
	return inserted;
}

/* unclaim frees an entry that is claimed, but neither counted nor published. */
static __always_inline void unclaim(struct conn *c, __u32 index, __u64 state)
{
	WRITE(c->state, freed(state));
	vacate(c, index, TAG_FREE);
}

/* insert_alone is insert for a SYN's entry that is claimed but not counted, where no rival is possible. Otherwise it frees
 * the entry, which no lookup can have found, and returns false. The caller counts it at its server. */
static __always_inline bool insert_alone(__u64 hash, struct conn *c, __u32 index, __u64 state)
{
	WRITE_RELEASE(c->state, state);
	if (unlikely(!publish_tag(hash, index, true))) {
		if (is_fullnat(state))
			unbind(index, state);
		unclaim(c, index, state);
		return false;
	}

	spend_credit(true, true);
	WRITE(c->state, with_life(state, LIFE_LIVE)); /* needs no swap: a tag ranks first, so no rival kills the entry */
	return true;
}
