/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The programs that Go calls. They see no packet. */
#pragma once

#include "admit/access.h"
#include "conn/adopt.h"
#include "admit/mark.h"
#include "timer/sweep.h"
#include "schedule/twochoices.h"

/* start_timer starts the timer, or takes over an older version's timer from its next tick on. It runs a tick itself
 * only if the timer is new, when no other tick can be running. */
SEC("syscall")
int start_timer(void *unused)
{
	__u32 zero = 0;
	struct timer_value *v = bpf_map_lookup_elem(&timers, &zero);
	long err;

	if (!v)
		return -1;

	err = bpf_timer_init(&v->timer, &timers, CLOCK_MONOTONIC);
	if (err && err != -EBUSY)
		return err;
	if (!err)
		tick(bpf_ktime_get_ns() / NS_PER_MS);

	err = bpf_timer_set_callback(&v->timer, on_timer);
	return err ?: bpf_timer_start(&v->timer, NS_PER_MS, 0);
}

#define ADOPT_BATCH 32

/* Connections from peer directors. They come in batches, because a system call costs more than inserting one. */
struct adoptions {
	struct adopted conns[ADOPT_BATCH];
	__u8 results[ADOPT_BATCH]; /* enum adoption */
	__u64 count;
};

__noinline int adopt_one(const struct adopted *a)
{
	return a ? adopt(a) : ADOPTION_NO_SERVER;
}

__noinline int prefetch_client(__u64 half0, __u64 half1, __be16 port, __u8 family)
{
	union addr client = { .half = { half0, half1 } };

	prefetch_home(client_hash(&client, port, family));
	return 0;
}

/* adopt_batch inserts connections in their order. The verifier allows only constant offsets into the context, and only
 * its start as an argument, and the stack has no room for a copy. So each connection is moved to the front. */
SEC("syscall")
int adopt_batch(struct adoptions *b)
{
#pragma unroll
	for (__u32 i = 0; i < ADOPT_BATCH; i++) {
		struct adopted *a = &b->conns[i];

		if (i >= b->count)
			break;
		prefetch_client(a->client.half[0], a->client.half[1], a->cport, a->family);
	}
#pragma unroll
	for (__u32 i = 0; i < ADOPT_BATCH; i++) {
		if (i >= b->count)
			break;
		b->conns[0] = b->conns[i];
		b->results[i] = adopt_one(b->conns);
	}
	return 0;
}

/* For tests: runs one timer tick at the given time. */
struct turn {
	__u32 now;
};

SEC("syscall")
int turn_timer(struct turn *t)
{
	return tick(t->now);
}

/* For tests: does what the tracepoints do when a driver has sent or dropped frames. */
SEC("syscall")
int judge_one(struct sending *s)
{
	struct sending copy = *s;

	judge_sending(&copy);
	return 0;
}

/* For tests: returns the server that twos picks for the given random numbers. */
struct draw {
	__u32 block;
	__u32 random[2];
};

SEC("syscall")
int draw_two(struct draw *d)
{
	return less_loaded(d->block, d->random[0], d->random[1]);
}

/* The input of mark_one, which returns the mark that a packet would get, and of deny_one. */
struct marked {
	union addr source;
	union addr destination;
	__be16 sport;
	__be16 dport;
	__u8 protocol;
	__u8 family;
	__u16 pad;
	__u32 ifindex;
};

SEC("syscall")
int mark_one(struct marked *m)
{
	struct marking marking = { .ifindex = m->ifindex };
	struct packet p = {};

	p.source = m->source;
	p.destination = m->destination;
	p.sport = m->sport;
	p.dport = m->dport;
	p.protocol = m->protocol;
	p.family = m->family;
	mark_packet(&p, &marking);
	return marking.mark;
}

/* For tests: whether the access rules deny a packet. */
SEC("syscall")
int deny_one(struct marked *m)
{
	struct packet p = {};

	p.source = m->source;
	p.destination = m->destination;
	p.dport = m->dport;
	p.protocol = m->protocol;
	p.family = m->family;
	return is_denied(&p, m->ifindex);
}
