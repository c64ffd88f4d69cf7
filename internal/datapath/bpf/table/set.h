/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Sets: where a connection's entry is.
 *
 * The client's address and port choose a home entry, for both directions. Eight neighbouring entries are a set,
 * which has one word: a 7-bit tag for each entry (enum tag), and above them a count of spills. These words
 * are a 64th of the table, so they mostly stay in the cache.
 *
 * A connection takes its home, or else another entry of the set, and the tag names its client. No client's tag
 * occurs twice in a set, so a lookup has one candidate at most. If the set is full or has the tag already, the
 * connection spills: it takes any entry, and the buckets find it. */
#pragma once

#include "table/entry.h"

#define SET_ENTRIES 8
#define TAG_BITS 7
#define TAG_MASK 0x7full
#define EACH_TAG 0x0002040810204081ull /* the lowest bit of each */
#define ONE_SPILL (1ull << 56)
#define ALL_TAGS (ONE_SPILL - 1)
#define SPILLS(word) ((word) >> 56)
#define SPILLS_FOREVER 0xffull /* a count that gets here stays here */
#define ROW_SETS 8             /* a row is a cache line of sets */
#define SET_TRIES 8            /* of a compare-and-swap; each failure is another CPU's success */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 128); /* load: capacity / SET_ENTRIES */
	__type(key, __u32);
	__type(value, __u64);
} sets SEC(".maps"); /* programs */

/* A bit for each row that may have entries in use. The sweep and Go skip the others. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* load: sets / ROW_SETS / 64 */
	__type(key, __u32);
	__type(value, __u64);
} used_rows SEC(".maps"); /* programs */

static __always_inline __u64 client_hash4(__be32 addr, __be16 port)
{
	return mix(hash_seed, (__u64)port << 32 | addr) * 0x9e3779b97f4a7c15ull;
}

static __always_inline __u64 client_hash6(__u64 half0, __u64 half1, __be16 port)
{
	return mix(mix(mix(hash_seed, half0), half1), port) * 0x9e3779b97f4a7c15ull;
}

static __always_inline __u64 client_hash(const union addr *a, __be16 port, __u8 family)
{
	return IS_V6(family) ? client_hash6(a->half[0], a->half[1], port) : client_hash4(a->word[3], port);
}

static __always_inline __u64 source_hash(const struct packet *p)
{
	return client_hash(&p->source, p->sport, p->family);
}

static __always_inline __u64 destination_hash(const struct packet *p)
{
	return client_hash(&p->destination, p->dport, p->family);
}

static __always_inline __u64 conn_hash(const struct conn *c)
{
	return client_hash(&c->client, c->cport, c->family);
}

/* home_of returns an index, 1 to conn_capacity. */
static __always_inline __u32 home_of(__u64 hash)
{
	return ((hash >> 32) * conn_capacity >> 32) + 1;
}

static __always_inline __u64 client_tag(__u64 hash)
{
	return TAG_CLIENT + ((__u32)hash * (TAG_MASK + 1 - TAG_CLIENT) >> 32);
}

static __always_inline __u32 set_count(void)
{
	return (conn_capacity + SET_ENTRIES - 1) / SET_ENTRIES;
}

static __always_inline __u32 set_number(__u32 index)
{
	return (index - 1) / SET_ENTRIES;
}

static __always_inline __u32 first_entry(__u32 set)
{
	return set * SET_ENTRIES + 1;
}

static __always_inline __u64 *set_at(__u32 set)
{
	return bpf_map_lookup_elem(&sets, &set);
}

static __always_inline __u64 *set_of(__u32 index)
{
	return set_at(set_number(index));
}

static __always_inline __u32 tag_shift(__u32 index)
{
	return (index - 1) % SET_ENTRIES * TAG_BITS;
}

static __always_inline __u64 tag_in(__u64 word, __u32 index)
{
	return word >> tag_shift(index) & TAG_MASK;
}

/* with_tag returns the index of the first entry of a set that has the tag, or 0. It compares all eight at once:
 * equal tags become 0, and the first 0 is the first to borrow in the subtraction. */
static __always_inline __u32 with_tag(__u32 set, __u64 word, __u64 tag)
{
	__u64 differs = word ^ tag * EACH_TAG;
	__u64 equal = ((differs - EACH_TAG) & ~differs) >> (TAG_BITS - 1) & EACH_TAG;
	__u64 before = (equal - 1) & ~equal & EACH_TAG;

	if (!equal)
		return 0;
	return first_entry(set) + (before * EACH_TAG >> (SET_ENTRIES - 1) * TAG_BITS) % SET_ENTRIES;
}

/* free_near returns the wanted entry if it is free, else another free one of its set, else 0. */
static __always_inline __u32 free_near(__u32 wanted, __u64 word)
{
	__u32 index = tag_in(word, wanted) == TAG_FREE ? wanted : with_tag(set_number(wanted), word, TAG_FREE);

	return index <= conn_capacity ? index : 0; /* the last set may be short */
}

/* prefetch_entry starts to fetch an entry. BPF has no prefetch, and the CPU soon waits for a load, but not for a store.
 * So this stores 0 in the top byte of dest, which is always 0, except on the inherited free list of a huge table. */
static __always_inline void prefetch_entry(__u32 index)
{
	struct conn *c = conn_at(index);

	if (c && conn_capacity < 1 << 24)
		WRITE(((__u8 *)&c->dest)[3], 0);
}

static __always_inline void prefetch_set(__u64 hash)
{
	__u64 *set = set_of(home_of(hash));

	if (set)
		(void)READ(*set);
}

/* prefetch_home starts to fetch what a new connection needs, so that it arrives during the service lookup. */
static __always_inline void prefetch_home(__u64 hash)
{
	prefetch_entry(home_of(hash)); /* first, because this order measures a tenth faster */
	prefetch_set(hash);
}

/* tagged returns the index of the entry with a client's tag, or 0, and in *word the word of the client's set. */
static __always_inline __u32 tagged(__u64 hash, __u64 *word)
{
	__u32 number = set_number(home_of(hash));
	__u64 *set = set_at(number);

	*word = set ? READ(*set) : 0;
	return with_tag(number, *word, client_tag(hash));
}

/* likely_conn returns the entry that probably has a client's connection, or NULL. The caller acquires the state
 * and compares the key then. It may use an entry that is LIVE and not closed; all others need find.
 *
 * While the entries are in the cache, the home's port is the cheapest test. When they are not, the tag decides: the set
 * arrives sooner than the home, which is fetched meanwhile. */
static __always_inline struct conn *likely_conn(__u64 hash, __be16 port, __u32 *index, const struct control *k)
{
	struct conn *c;
	__u64 word;

	*index = home_of(hash);
	c = conn_at(*index);
	if (!c)
		return NULL;

	if (unlikely(READ(k->cold_table)))
		(void)READ(c->cport);
	else if (likely(READ(c->cport) == port))
		return c;

	*index = tagged(hash, &word);
	return *index ? conn_at(*index) : NULL;
}
