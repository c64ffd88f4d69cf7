/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* sh, dh and mh: a bucket of a table by the hash of an address, and its server. Go fills the
 * tables. */
#pragma once

#include "schedule/schedule.h"

/* fold_address makes 32 bits of an address: IPv4 as it is, IPv6 by xor. */
static __always_inline __u32 fold_address(const union addr *a, __u8 family)
{
	__u32 v = bpf_ntohl(a->word[3]);

	if (family == FAMILY_V6)
		v ^= bpf_ntohl(a->word[0] ^ a->word[1] ^ a->word[2]);
	return v;
}

/* client_number returns what sh and mh hash. With ECMP, clients that share a template may reach different directors
 * before it is synced, so they must hash alike. */
static __always_inline __u32 client_number(const struct service *s, const struct packet *p)
{
	const __u32 by_template = SERVICE_ECMP | SERVICE_PERSISTENT;

	if (unlikely((s->flags & by_template) == by_template)) {
		union addr masked = { .half = { p->source.half[0] & s->mask.half[0], p->source.half[1] & s->mask.half[1] } };

		return fold_address(&masked, p->family);
	}
	return fold_address(&p->source, p->family) + (s->flags & SERVICE_HASH_PORT ? bpf_ntohs(p->sport) : 0);
}

/* hash_number is the multiplicative hash that ip_vs uses, hash_32(v, 8). */
static __always_inline __u32 hash_number(__u32 v)
{
	return v * 0x61c88647u >> 24;
}

/* fall_back tries STRETCH more buckets for sh-fallback. It adds the hash twice, as ip_vs does: once as the start and
 * once as the offset. */
__noinline __u32 fall_back(__u32 block, __u32 hash, __u32 from)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);

	for (__u32 i = 0; head && i < STRETCH; i++) {
		__u64 e = element(block + head->table, (from + i + 2 * hash) % HASH_BUCKETS);

		if (accepts(head, e))
			return ELEMENT_SLOT(e);
	}
	return NO_SERVER;
}

/* pick_small_table is sh and dh: a bucket of the table that was built with the list. */
static __always_inline __u32 pick_small_table(const struct service *s, const struct packet *p)
{
	struct block_head *head = block_head(s);
	__u32 hash, table;
	__u64 e;

	if (!head || !head->table)
		return NO_SERVER;

	table = s->block + head->table;
	if (s->scheduler == SCHED_DH)
		hash = hash_number(fold_address(&p->destination, p->family));
	else
		hash = hash_number(client_number(s, p));

	e = element(table, hash);
	if (accepts(head, e))
		return ELEMENT_SLOT(e);
	if (s->scheduler != SCHED_SH || !(s->flags & SERVICE_HASH_FALLBACK))
		return NO_SERVER;

	for (__u32 from = 0; from < HASH_BUCKETS; from += STRETCH) {
		__u32 slot = fall_back(s->block, hash, from);

		if (slot)
			return slot;
	}

	return NO_SERVER;
}

static __always_inline __u64 rotate(__u64 x, int left)
{
	return x << left | x >> (64 - left);
}

static __always_inline void sip_round(__u64 v[4])
{
	v[0] += v[1];
	v[1] = rotate(v[1], 13) ^ v[0];
	v[0] = rotate(v[0], 32);
	v[2] += v[3];
	v[3] = rotate(v[3], 16) ^ v[2];
	v[0] += v[3];
	v[3] = rotate(v[3], 21) ^ v[0];
	v[2] += v[1];
	v[1] = rotate(v[1], 17) ^ v[2];
	v[2] = rotate(v[2], 32);
}

/* sip_bucket hashes a number to one of mh's buckets: SipHash-1-3 of its 4 bytes, the low 32
 * bits, with the key that ip_vs has. */
static __always_inline __u32 sip_bucket(__u32 number)
{
	const __u64 key = 2654435761;
	__u64 data = 4ull << 56 | number;
	__u64 v[4] = {
		key ^ 0x736f6d6570736575ull, key ^ 0x646f72616e646f6dull,
		key ^ 0x6c7967656e657261ull, key ^ 0x7465646279746573ull,
	};

	v[3] ^= data;
	sip_round(v);
	v[0] ^= data;
	v[2] ^= 0xff;
	sip_round(v);
	sip_round(v);
	sip_round(v);
	return (__u32)(v[0] ^ v[1] ^ v[2] ^ v[3]) % MAGLEV_BUCKETS;
}

/* maglev_bucket is sip_bucket for the rare callers, where a call costs less than a copy. */
__noinline __u32 maglev_bucket(__u32 number)
{
	return sip_bucket(number);
}

/* maglev_element returns the list element of a bucket's server, or 0 if the bucket is empty. */
static __always_inline __u64 maglev_element(__u32 block, __u32 table, __u32 bucket)
{
	__u64 word = element(table, bucket / MAGLEV_WORD);
	__u32 i = word >> bucket % MAGLEV_WORD * 16 & MAGLEV_NONE;

	return i < MAX_SERVERS ? element(block + 1, i) : 0;
}

/* own_maglev returns the server of a number's own bucket, or NO_SERVER if that accepts no connection. */
static __always_inline __u32 own_maglev(__u32 block, __u32 number)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	__u64 e;

	if (!head || !READ(head->max_weight))
		return NO_SERVER;
	e = maglev_element(block, block + READ(head->table), sip_bucket(number));
	return accepts(head, e) ? ELEMENT_SLOT(e) : NO_SERVER;
}

/* first_maglev is own_maglev as a call. */
__noinline __u32 first_maglev(__u32 block, __u32 number)
{
	return own_maglev(block, number);
}

/* probe tries PROBES more buckets for mh-fallback, rehashing with a different offset each time. */
#define PROBES 64
__noinline __u64 probe(__u32 block, __u32 number, __u32 bucket, __u32 from)
{
	struct block_head *head = bpf_map_lookup_elem(&blocks, &block);
	__u32 table;

	if (!head)
		return 0;

	table = block + READ(head->table);
	for (__u32 i = 0; i < PROBES; i++) {
		__u32 again = number + (from + i + bucket) % MAGLEV_BUCKETS;
		__u64 e = maglev_element(block, table, maglev_bucket(again));

		if (accepts(head, e))
			return e;
	}

	return 0;
}

/* pick_maglev implements mh. Like ip_vs, its fallback gives up after as many probes as there are buckets, here
 * rounded up to a multiple of PROBES. */
static __always_inline __u32 pick_maglev(const struct service *s, const struct packet *p)
{
	struct block_head *head = block_head(s);
	__u32 number = client_number(s, p);
	__u32 bucket, slot = first_maglev(s->block, number);
	__u64 e;

	if (slot || !head || !READ(head->max_weight) || !(s->flags & SERVICE_HASH_FALLBACK))
		return slot;

	bucket = maglev_bucket(number);
	for (__u32 from = 0; from < MAGLEV_BUCKETS; from += PROBES) {
		e = probe(s->block, number, bucket, from);
		if (ELEMENT_WEIGHT(e))
			return ELEMENT_SLOT(e);
	}

	return NO_SERVER;
}

static __always_inline __u32 pick_table(const struct service *s, const struct packet *p)
{
	return s->scheduler == SCHED_MH ? pick_maglev(s, p) : pick_small_table(s, p);
}
