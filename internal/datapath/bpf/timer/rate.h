/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The rates that ipvsadm --rate prints, estimated by the timer as ip_vs does: every two seconds the
 * average moves a quarter of the way to what was counted since. A service's is the sum of its servers'. */
#pragma once

#include "quick/lanes.h"

#define RATE_INTERVAL 2000 /* ms */
#define RATE_SLOTS 128     /* servers looked at in one callback */
#define MAX_CPUS 512

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 131072);
	__type(key, __u32);
	__type(value, struct rates);
} dest_rates SEC(".maps"); /* the timer */

/* add_cpu adds one CPU's counters for a server to a total. It returns 0 if there is no such CPU. */
__noinline int add_cpu(struct stats *to, __u32 slot, __u32 cpu)
{
	struct stats *s = bpf_map_lookup_percpu_elem(&dest_stats, &slot, cpu) ?:
				  bpf_map_lookup_percpu_elem(&more_stats, &slot, cpu);
	struct lane *l = bpf_map_lookup_percpu_elem(&lanes, &slot, cpu);

	if (!s || !to)
		return 0;

	if (l) {
		to->in_packets += l->packets[LANE_ROUTE] + l->packets[LANE_MASQ] + l->packets[LANE_IPIP];
		to->in_bytes += l->bytes;
	}

	to->conns += s->conns;
	to->in_packets += s->in_packets;
	to->out_packets += s->out_packets;
	to->in_bytes += s->in_bytes;
	to->out_bytes += s->out_bytes;
	return 1;
}

/* update_average moves an average a quarter of the way towards the rate of counted events in elapsed ms. */
static __always_inline __u64 update_average(__u64 average, __u64 counted, __u32 elapsed)
{
	__u64 rate = (counted << RATE_SHIFT) * 1000 / elapsed;

	return average + (((__s64)(rate - average)) >> 2);
}

/* estimate brings a server's rates up to date, if it is time. */
__noinline int estimate(__u32 slot, __u32 now)
{
	struct rates *r = bpf_map_lookup_elem(&dest_rates, &slot);
	struct stats total = {};
	__u32 elapsed;

	if (!r)
		return 0;

	elapsed = now - r->stamp;
	if (elapsed < RATE_INTERVAL)
		return 0;

	for (__u32 cpu = 0; cpu < MAX_CPUS; cpu++) {
		if (!add_cpu(&total, slot, cpu))
			break;
	}

	/* The first sample, or one after a long pause, only sets the baseline. */
	if (r->stamp && elapsed < 16 * RATE_INTERVAL) {
		r->average.conns = update_average(r->average.conns, total.conns - r->last.conns, elapsed);
		r->average.in_packets =
			update_average(r->average.in_packets, total.in_packets - r->last.in_packets, elapsed);
		r->average.out_packets =
			update_average(r->average.out_packets, total.out_packets - r->last.out_packets, elapsed);
		r->average.in_bytes =
			update_average(r->average.in_bytes, total.in_bytes - r->last.in_bytes, elapsed);
		r->average.out_bytes =
			update_average(r->average.out_bytes, total.out_bytes - r->last.out_bytes, elapsed);
	}

	r->last = total;
	r->stamp = now ?: 1;
	return 0;
}

/* estimate_some updates the rates of the next RATE_SLOTS servers. */
static __always_inline void estimate_some(struct sweep *k, struct control *c, __u32 now)
{
	__u32 slot = k->rate_cursor;

	if (!tuned(c, TUNE_RUN_ESTIMATION))
		return;

	for (__u32 i = 0; i < RATE_SLOTS; i++) {
		if (++slot > READ(c->last_dest)) {
			slot = 0;
			break;
		}
		estimate(slot, now);
	}

	k->rate_cursor = slot;
}
