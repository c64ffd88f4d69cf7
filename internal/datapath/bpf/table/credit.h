/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* All CPUs write the counts of struct pool, so each atomic add also waits for the cache line. A CPU therefore adds a
 * batch ahead of time, and keeps what it has not used as credit. The shared counts are never too low, and too high by at
 * most 1/2048 of the table. Go subtracts the credits.
 *
 * Only programs that handle a packet may use credit: nothing else runs on their CPU meanwhile. */
#pragma once

#include "table/entry.h"

const volatile __u32 credit_batch = 1; /* set before loading; 1: the counts are exact */

struct credit {
	__u32 live;
	__u32 half_open;
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct credit);
} credits SEC(".maps"); /* programs */

static __always_inline struct credit *own_credit(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&credits, &zero);
}

/* buy_credit adds a batch to each count that this CPU needs and has no credit for. */
static __always_inline void buy_credit(struct credit *own, bool live, bool half_open)
{
	struct pool *pl = the_pool();

	if (pl && live && !own->live) {
		__sync_fetch_and_add(&pl->live, credit_batch);
		own->live = credit_batch;
	}

	if (pl && half_open && !own->half_open) {
		__sync_fetch_and_add(&pl->half_open, credit_batch);
		own->half_open = credit_batch;
	}
}

/* spend_credit counts an entry, a half-open connection, or both. */
static __always_inline void spend_credit(bool live, bool half_open)
{
	struct credit *own = own_credit();

	if (!own)
		return;
	if (unlikely((half_open && !own->half_open) || (live && !own->live)))
		buy_credit(own, live, half_open);
	own->half_open -= half_open;
	own->live -= live;
}

/* return_credit counts the end of a half-open state. */
static __always_inline void return_credit(void)
{
	struct credit *own = own_credit();
	struct pool *pl;

	if (!own || ++own->half_open <= 2 * (credit_batch - 1))
		return;

	pl = the_pool();
	if (!pl)
		return;

	__sync_fetch_and_add(&pl->half_open, -credit_batch);
	own->half_open -= credit_batch;
}
