/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* quick_probe: a server that refuses or ignores a SYN is reported to the director, which probes it. Nothing here takes
 * a server out. See docs/design/director.md#quick-probes. */
#pragma once

#include "table/table.h"

#define HANDSHAKE_ROWS 4096   /* servers with higher slots share them */
#define HANDSHAKE_TIMEOUT 125 /* ms until a handshake counts as unanswered */
#define REFUSAL_INTERVAL 100  /* ms between two reports of a server's refusals */

/* A SYN stores its entry in its server's row. The timer follows one such entry at a time, and then the latest. So it
 * sees the last SYN before a pause, however many came before. */
struct handshakes {
	__u64 active[HANDSHAKE_ROWS / 64]; /* a bit for each row that has an entry */
	__u32 latest[HANDSHAKE_ROWS];      /* the entry of the last SYN; the timer takes it */
	__u32 followed[HANDSHAKE_ROWS];    /* the timer */
	__u32 refused[HANDSHAKE_ROWS];     /* clock, ms, when a refusal was last reported */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct handshakes);
} handshake_rows SEC(".maps"); /* programs */

struct suspect {
	struct service_key service;
	union addr addr;
	__be16 port;
	__u8 family;
	__u8 refused; /* 0: it has not answered */
};

struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 1 << 16);
} suspects SEC(".maps"); /* programs; the director reads it */

static __always_inline struct handshakes *the_handshakes(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&handshake_rows, &zero);
}

/* follow_syn has the timer check that an entry's handshake completes. For a busy server any entry will do. */
__noinline int follow_syn(__u64 slot, __u32 index, bool busy)
{
	struct handshakes *h = the_handshakes();
	__u64 row = slot % HANDSHAKE_ROWS, bit = 1ull << row % 64;

	if (!h || (busy && READ(h->latest[row])))
		return 0;

	WRITE(h->latest[row], index);
	FENCE(index); /* see check_row */

	if (!(READ(h->active[row / 64]) & bit))
		__sync_fetch_and_or(&h->active[row / 64], bit);

	return 0;
}

/* report_suspect wakes the director. It returns 0 if the ring is full. */
__noinline int report_suspect(__u32 slot, __u32 refused)
{
	struct dest *d = dest_at(slot);
	struct suspect *s = d ? bpf_ringbuf_reserve(&suspects, sizeof(*s), 0) : NULL;

	if (!s)
		return 0;

	s->service.addr = d->vaddr;
	s->service.port = d->vport;
	s->service.protocol = d->protocol;
	s->service.family = d->family;
	s->service.epoch = 0;
	s->addr = d->addr;
	s->port = d->port;
	s->family = d->rip_family;
	s->refused = refused;
	bpf_ringbuf_submit(s, 0);
	return 1;
}

/* awaits_answer reports whether a TCP connection waits for the answer to its SYN, from a server with quick_probe. With
 * secure_tcp, one whose replies we don't see waits in SYNACK. */
static __always_inline bool awaits_answer(const struct conn *c, __u64 state, const struct dest *d)
{
	return READ(d->flags) & DEST_PROBED && c->protocol == IPPROTO_TCP &&
	       ((state & STATE_MASK) == TCP_SYN_RECV || (is_half_open(state) && state & STATE_FLAG_NOOUTPUT));
}

/* needs_other_server reports whether such a connection's server is out, so that it can be scheduled afresh. */
static __always_inline bool needs_other_server(const struct conn *c, __u64 state)
{
	struct dest *d = is_half_open(state) ? dest_at(READ(c->dest)) : NULL;
	__u8 flags = d ? READ(d->flags) : 0;

	return flags & DEST_PROBED && (flags & (DEST_AVAILABLE | DEST_FAILED)) != DEST_AVAILABLE;
}

/* report_refusal reports a server at once. If it may not, the timer does when the handshake is overdue. */
static __always_inline void report_refusal(__u32 slot)
{
	struct handshakes *h = the_handshakes();
	__u32 now = now_ms();

	if (!h || now - READ(h->refused[slot % HANDSHAKE_ROWS]) < REFUSAL_INTERVAL)
		return;
	WRITE(h->refused[slot % HANDSHAKE_ROWS], now);
	report_suspect(slot, true);
}

/* holds_refusal takes a server's RST or "unreachable" for a NAT or FULLNAT connection, and returns 1 if the client must
 * not get it. That is so once for each connection, so the client is refused in the end without any director. */
__noinline int holds_refusal(__u32 index)
{
	struct conn *c = conn_at(index);
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	__u64 state;

	if (!c || !d)
		return 0;

	state = READ(c->state);
	if (STATE_LIFE(state) != LIFE_LIVE || !awaits_answer(c, state, d))
		return 0;

	report_refusal(READ(c->dest));
	return !(state & STATE_FLAG_HELD) && __sync_val_compare_and_swap(&c->state, state, state | STATE_FLAG_HELD) == state;
}

/* keeps_following returns 1 while a followed entry's handshake is neither over nor reported. */
__noinline int keeps_following(__u32 index, __u32 now)
{
	struct conn *c = index ? conn_at(index) : NULL;
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	__u64 state;

	if (!c || !d)
		return 0;

	state = READ_ACQUIRE(c->state);
	if (!in_use(state) || !awaits_answer(c, state, d))
		return 0;

	return (__s32)(now - READ(c->seen)) < HANDSHAKE_TIMEOUT || !report_suspect(READ(c->dest), false);
}

/* check_row is the timer's work for one row. It clears the bit of a row that has been empty for a whole turn, and then
 * looks again, because a SYN may have seen the bit still set. */
__noinline int check_row(__u64 number, __u32 now)
{
	struct handshakes *h = the_handshakes();
	__u64 row = number % HANDSHAKE_ROWS, bit = 1ull << row % 64, before;
	__u32 last;

	if (!h)
		return 0;

	last = h->followed[row];
	if (keeps_following(last, now))
		return 0;

	h->followed[row] = __sync_lock_test_and_set(&h->latest[row], 0);
	if (last || h->followed[row])
		return 0;

	before = __sync_fetch_and_and(&h->active[row / 64], ~bit);
	MERGE(before); /* a full barrier */

	if (READ(h->latest[row]))
		__sync_fetch_and_or(&h->active[row / 64], bit);

	return 0;
}

__noinline int check_rows(__u32 first, __u64 active, __u32 now)
{
	for (__u32 i = 0; i < 64 && active >> i; i++) {
		if (active >> i & 1)
			check_row(first + i, now);
	}
	return 0;
}

/* check_handshakes reports the servers whose handshakes are overdue. Without SYNs it reads 64 words. */
__noinline int check_handshakes(__u32 now)
{
	struct handshakes *h = the_handshakes();

	for (__u32 i = 0; h && i < HANDSHAKE_ROWS / 64; i++)
		check_rows(i * 64, READ(h->active[i]), now);
	return 0;
}
