/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Buckets are the hash index for connections that spilled out of their sets (set.h). They hash the whole tuple,
 * which may be in its bucket or the neighbouring one. A NAT connection has a second slot, for the server's replies.
 *
 *   insert: fill the entry, publish it by compare-and-swap of an empty slot (a full barrier)
 *   read:   load the slot once, address the entry by the index in it, compare the whole key */
#pragma once

#include "table/entry.h"

/* hash_tuple hashes a connection's tuple. kind holds protocol and family, and ports holds both ports. A bit of a
 * product depends only on the lower bits of its factors, so the most variable inputs go in at the bottom, and mix
 * folds the top half down for the next round. */
static __always_inline __u64 hash_tuple(const union addr *source, const union addr *destination,
					__u32 ports, __u16 kind)
{
	__u64 hash = hash_seed;

	hash = mix(hash, source->half[1] ^ destination->half[1] >> 32);
	if (IS_V6(kind >> 8)) {
		hash = mix(hash, source->half[0]);
		hash = mix(hash, destination->half[0]);
		hash = mix(hash, destination->half[1]);
	}

	hash = mix(hash, (__u64)kind << 32 | ports);
	return mix(hash, 0); /* without this round, buckets fill up ten times as often as by chance */
}

static __always_inline void hash_packet(struct packet *p)
{
	p->hash = hash_tuple(&p->source, &p->destination, PORTS(p, sport), KIND(p));
}

static __always_inline __u64 hash_forward(const struct conn *c)
{
	return hash_tuple(&c->client, &c->vaddr, PORTS(c, cport), KIND(c));
}

/* The tuple of a reply before it is translated: from the real server to the client. */
static __always_inline __u64 hash_reverse(const struct conn *c, const struct dest *d, __u64 state)
{
	return hash_tuple(&d->addr, &c->client, server_port(c, d, state) | (__u32)c->cport << 16, KIND(c));
}

static __always_inline __u64 slot_word(__u64 hash, __u32 index)
{
	return (hash & 0xffffffff00000000ull) | index;
}

static __always_inline struct bucket *bucket_at(__u64 hash, __u32 neighbour)
{
	__u32 key = ((__u32)hash & bucket_mask) ^ neighbour;

	return bpf_map_lookup_elem(&buckets, &key);
}

/* publish stores word in an empty slot of the hash's two buckets. It returns the position, 0..15, or -1 if they are
 * full. */
__noinline int publish(__u64 hash, __u64 word)
{
	for (__u32 neighbour = 0; neighbour < 2; neighbour++) {
		struct bucket *b = bucket_at(hash, neighbour);

		if (!b)
			return -1;
		for (__u32 i = 0; i < BUCKET_SLOTS; i++)
			if (!READ(b->slot[i]) && !__sync_val_compare_and_swap(&b->slot[i], 0, word))
				return neighbour * BUCKET_SLOTS + i;
	}

	return -1;
}

/* publish_first is publish for the first slot alone, without a call. */
static __always_inline bool publish_first(__u64 hash, __u64 word)
{
	struct bucket *b = bucket_at(hash, 0);

	return b && !READ(b->slot[0]) && !__sync_val_compare_and_swap(&b->slot[0], 0, word);
}

static __always_inline void prefetch_bucket(__u64 hash, __u32 neighbour)
{
	struct bucket *b = bucket_at(hash, neighbour);

	if (b)
		(void)READ(b->slot[0]);
}

/* retract removes word from the hash's buckets. */
__noinline int retract(__u64 hash, __u64 word)
{
	for (__u32 neighbour = 0; neighbour < 2; neighbour++) {
		struct bucket *b = bucket_at(hash, neighbour);

		if (!b)
			return 0;
		for (__u32 i = 0; i < BUCKET_SLOTS; i++)
			if (READ(b->slot[i]) == word &&
			    __sync_val_compare_and_swap(&b->slot[i], word, 0) == word)
				return 0;
	}

	return 0;
}
