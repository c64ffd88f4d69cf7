/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Changes to a set's word. Eight entries share it, so each change is one atomic operation. */
#pragma once

#include "table/set.h"

static __always_inline __u64 *used_word(__u32 row)
{
	__u32 key = row / 64;

	return bpf_map_lookup_elem(&used_rows, &key);
}

static __always_inline void mark_used(__u32 row)
{
	__u64 *used = used_word(row), bit = 1ull << row % 64;

	if (used && !(READ(*used) & bit))
		__sync_fetch_and_or(used, bit);
}

/* claim takes the wanted entry, or another free one of its set. It returns the index; 0 if the set is full, or if
 * another CPU has just changed it. */
static __always_inline __u32 claim(__u32 wanted)
{
	__u32 number = set_number(wanted), index;
	__u64 *set = set_at(number), word;

	if (!set)
		return 0;

	word = READ(*set);
	index = free_near(wanted, word);
	if (!index || __sync_val_compare_and_swap(set, word, word | (__u64)TAG_TAKEN << tag_shift(index)) != word)
		return 0;

	mark_used(number / ROW_SETS);
	return index;
}

static __always_inline __u64 tag_of(__u32 index)
{
	__u64 *set = set_of(index);

	return set ? tag_in(READ(*set), index) : TAG_FREE;
}

/* retag changes a tag that the caller owns. It is a full barrier. */
static __always_inline void retag(__u32 index, __u64 from, __u64 to)
{
	__u64 *set = set_of(index);
	__u64 before = set ? __sync_fetch_and_add(set, (to - from) << tag_shift(index)) : 0;

	MERGE(before);
}

/* publish_tag gives a claimed entry its client's tag. It returns the set's new word, or 0 if the entry must spill.
 * With alone, it also returns 0 if the set has spills. */
static __always_inline __u64 publish_tag(__u64 hash, __u32 index, bool alone)
{
	__u32 number = set_number(home_of(hash));
	__u64 *set = set_at(number), tag = client_tag(hash);
	__u64 word, next;

	if (!set || set_number(index) != number)
		return 0;

	word = READ(*set);
	if (tag_in(word, index) != TAG_TAKEN || with_tag(number, word, tag) || (alone && SPILLS(word)))
		return 0;

	next = word + ((tag - TAG_TAKEN) << tag_shift(index));
	return __sync_val_compare_and_swap(set, word, next) == word ? next : 0;
}

/* retract_tag makes a client's tag available again. Two CPUs may do so for one template. If all tries fail, the tag
 * stays until the entry is released; lookups check the entry anyway. */
__noinline int retract_tag(__u32 index, __u64 tag)
{
	__u64 *set = set_of(index);

	if (!set)
		return 0;
#pragma nounroll
	for (int try = 0; try < SET_TRIES; try++) {
		__u64 word = READ(*set);

		if (tag_in(word, index) != tag ||
		    __sync_val_compare_and_swap(set, word, word ^ (tag ^ TAG_TAKEN) << tag_shift(index)) == word)
			break;
	}
	return 0;
}

/* spill_forever makes all lookups that miss in a set go on to the buckets. That is always safe, only slower. */
static __always_inline void spill_forever(__u64 *set)
{
	if (set && SPILLS(READ(*set)) != SPILLS_FOREVER)
		__sync_fetch_and_or(set, SPILLS_FOREVER * ONE_SPILL);
}

/* count_spill adds 1 or -1 to the spills of a home's set. */
__noinline int count_spill(__u32 home, __s64 change)
{
	__u64 *set = set_of(home);

	if (!set)
		return 0;
#pragma nounroll
	for (int try = 0; try < SET_TRIES; try++) {
		__u64 word = READ(*set);

		if (SPILLS(word) == SPILLS_FOREVER ||
		    __sync_val_compare_and_swap(set, word, word + change * ONE_SPILL) == word)
			return 0;
	}
	spill_forever(set);
	return 0;
}

/* spill_replies lets the replies of a spilled connection reach the buckets. A lookup goes by the set of the packet's
 * source, here the server. Counting there would make all CPUs write one word. */
static __always_inline void spill_replies(const struct conn *c, const struct dest *d, __u64 state)
{
	spill_forever(set_of(home_of(client_hash(&d->addr, server_port(c, d, state), d->rip_family))));
}

/* vacate sets an ended entry's tag to TAG_FREE or TAG_TAKEN, and returns the old tag. Only the CPU that made the
 * entry FREE calls it, so each spill is subtracted once. */
static __always_inline __u64 vacate(struct conn *c, __u32 index, enum tag to)
{
	__u64 tag = tag_of(index);

	if (tag == TAG_SPILLED)
		count_spill(home_of(conn_hash(c)), -1);
	WRITE(c->cport, 0); /* or likely_conn would stop here when the client uses the port again */
	retag(index, tag, to);
	return tag;
}
