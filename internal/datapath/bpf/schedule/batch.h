/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A service is busy on a CPU that opens batch_rate of its connections a second. That CPU then writes almost nothing that
 * other CPUs read: it picks servers by itself (busy.h), and keeps counts (tally.h) and takes ports (fullnat/ports.h) in batches.
 * See docs/design/packets.md#busy-services. */
#pragma once

#include "table/entry.h"

#define PACE_ROWS 128   /* services share them, by their numbers */
#define BATCH_ROWS 512  /* servers share them, by their slots */
#define KNOWN_SERVICES 16
#define PACE_WINDOW 50  /* ms over which a rate is measured */
#define BUSY_TIME 200   /* ms for which a server stays busy after a connection of a busy service */

const volatile __u32 cpu_count = 1; /* set before loading */

/* How fast a service's connections come to one CPU, and where that CPU is in its list. */
struct pace {
	__u32 service;
	__u32 since; /* clock, ms, when this window began */
	__u32 count; /* connections in it */
	__u32 busy;  /* 1: the window before reached batch_rate */
	__u64 cursor; /* of rr and wrr */

	/* Of pick_cheaper. */
	__u32 best, second; /* positions in the list */
	__u32 phase;  /* a fraction of the list */
	__u32 misses; /* servers in a row that accept no connection */
};

/* Turns that a CPU has taken from a server's port_turn. */
struct port_batch {
	__u32 slot;
	__u32 next;
	__u32 left;
};

/* A copy of a service, valid as long as a lane. */
struct known_service {
	struct service_key key;
	struct service service;
	__u64 stamp; /* lane_stamp */
};

struct batches {
	__u64 tallies[BATCH_ROWS];
	__u64 tallied; /* 1: there may be tallies */
	struct pace paces[PACE_ROWS];
	struct known_service services[KNOWN_SERVICES]; /* quick/quick_open.h */
	struct port_batch ports[BATCH_ROWS];
	__u64 evicted; /* adds to struct room's */
	__u64 reply_hash; /* of the pair that the last FULLNAT server tries next, until a SYN has prefetched it; else 0 */
	__u32 bound_at;   /* clock, ms, when the short path last sent a packet to a FULLNAT server */
	__u32 pad;
	__u64 skipped;    /* adds to struct recorder's */
	__u64 pad2[3];    /* to the end of a cache line */
};

/* A row for each CPU. A per-CPU map could not be mapped into memory. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* load: cpu_count */
	__type(key, __u32);
	__type(value, struct batches);
} cpu_batches SEC(".maps"); /* programs */

static __always_inline struct batches *own_batches(void)
{
	__u32 cpu = bpf_get_smp_processor_id();

	return bpf_map_lookup_elem(&cpu_batches, &cpu);
}

static __always_inline struct pace *pace_of(__u32 service)
{
	struct batches *own = own_batches();

	return own ? &own->paces[service % PACE_ROWS] : NULL;
}

/* end_window decides whether the row's service is busy in the next window. If it is not, the row goes to the service
 * whose connection has come first, so a busy one soon has it. */
static __always_inline void end_window(struct pace *p, __u32 service, __u32 now, __u64 rate)
{
	__u32 elapsed = now - p->since;

	p->busy = rate && elapsed < BUSY_TIME && p->count * 1000ull >= rate * elapsed;
	p->since = now;
	p->count = 0;
	if (!p->busy && p->service != service) {
		p->service = service;
		p->cursor = 0;
	}
}

/* note_pace counts a new connection. It returns the service's pace if the service is busy, and otherwise NULL. */
static __always_inline struct pace *note_pace(__u32 service, const struct control *k)
{
	struct pace *p = pace_of(service);
	__u32 now = READ(k->now);

	if (!p)
		return NULL;
	if (unlikely(now - p->since >= PACE_WINDOW))
		end_window(p, service, now, tuned(k, TUNE_BATCH_RATE));
	if (p->service != service)
		return NULL;

	p->count++;
	return p->busy ? p : NULL;
}

/* busy_pace returns again what note_pace has returned for this packet. */
static __always_inline struct pace *busy_pace(__u32 service)
{
	struct pace *p = pace_of(service);

	return p && p->service == service && p->busy ? p : NULL;
}

/* keep_busy lets all CPUs and the sweep use batches for a server. */
static __always_inline void keep_busy(struct dest *d, __u32 now)
{
	if (unlikely(READ(d->busy) - now - BUSY_TIME / 2 > BUSY_TIME / 2))
		WRITE(d->busy, now + BUSY_TIME);
}

static __always_inline bool is_busy(struct dest *d)
{
	__u32 until = READ(d->busy);

	if (likely(!until))
		return false;
	if (until - now_ms() <= BUSY_TIME)
		return true;
	WRITE(d->busy, 0);
	return false;
}
