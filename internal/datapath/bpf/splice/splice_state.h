/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A splice is a TCP connection whose two sides see different numbers: the director has answered the client's SYN
 * (syn_proxy.h), or puts a PROXY header in front of the client's data (proxy_header.h). This file has its state.
 * See docs/design/translation.md#the-syn-proxy-and-the-proxy-protocol. */
#pragma once

#include "fullnat/binding.h"
#include "packet/tcp_header.h"

/*   SYN proxy:      PENDING --SYN-ACK--> [HEADER --its ACK-->] OPEN
 *   PROXY alone:    SHIFTED or DOUBT --SYN-ACK--> HEADER --its ACK--> an ordinary connection */
enum splice_step {
	STEP_NONE,
	STEP_PENDING, /* the client has its SYN-ACK, and the server has not answered our SYN */
	STEP_SHIFTED, /* the client's SYN went on, with room for the header */
	STEP_DOUBT,   /* the same, on the entry of a connection that may still be open */
	STEP_HEADER,  /* the server has not acknowledged the header */
	STEP_OPEN,
};

struct splice {
	struct adjustment adjust;
	__u32 generation; /* of the entry that this row belongs to */
	__u32 step;       /* enum splice_step; written after the fields that the new step reads */
	__u32 acked;      /* HEADER: the client's last ACK, in the server's numbers */
	__u32 tsval;      /* PENDING, HEADER: the client's last timestamp */
	__u32 sent;       /* PENDING: clock, ms, of our last SYN */
	__u32 due;        /* PENDING: clock, ms, when the timer has the SYN sent again */
	__u32 rival_isn;  /* of a later SYN with the same tuple */
	__u32 rival_cookie; /* our answer to that SYN; 0: there was none */
	__u8 tries;       /* PENDING: how often it was due */
	__u8 credit;      /* HEADER: the server's next ACK may be answered with the header */
	__u8 ahead;       /* HEADER: the client's segments that the server may get before the header, and reset */
	__u8 stamps;      /* HEADER: they have timestamps */
	__u32 tsecr;      /* HEADER: the timestamp that they echo */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* as conns, once a service needs it */
	__type(key, __u32);
	__type(value, struct splice);
} splices SEC(".maps"); /* programs; of a connection with STATE_FLAG_SPLICED */

/* What one packet needs on its way through the stages. */
struct splice_work {
	struct segment in;     /* the packet's TCP header */
	struct segment out;    /* one that we build */
	struct splice opening; /* with SPLICE_OPENS: the row of the new connection */
	__be32 first_seq;      /* with SPLICE_EDITED: the sequence number that the packet came with */
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct splice_work);
} splice_works SEC(".maps"); /* programs */

static __always_inline struct splice_work *splice_work(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&splice_works, &zero);
}

static __always_inline struct splice *splice_at(__u32 index)
{
	return bpf_map_lookup_elem(&splices, &index);
}

/* step_of returns a splice's step. The fields of that step may be read afterwards. */
static __always_inline enum splice_step step_of(const struct splice *x)
{
	return READ_ACQUIRE(x->step);
}

/* splice_of returns the row of an entry with this state word, or NULL. In an older version's entry, the flag may be
 * a bit of the generation. */
static __always_inline struct splice *splice_of(__u32 index, __u64 state)
{
	struct splice *x = is_spliced(state) ? splice_at(index) : NULL;

	if (!x)
		return NULL;

	FENCE(state); /* a live entry may have just got the flag, after its row: see mark_spliced */
	return step_of(x) && x->generation == STATE_GENERATION(state) ? x : NULL;
}

static __always_inline void set_step(struct splice *x, enum splice_step step)
{
	__sync_lock_test_and_set(&x->step, step);
}

/* first_seq returns the sequence number of the SYN that the server gets. The PROXY header takes the numbers between
 * that SYN and the client's first byte, so the client's own numbers never change. */
static __always_inline __u32 first_seq(const struct splice *x)
{
	return x->adjust.isn - x->adjust.header;
}

/* begin_splice writes the row of a new entry if the packet opens a splice, and then returns STATE_FLAG_SPLICED. */
static __always_inline __u64 begin_splice(const struct packet *p, const struct conn *c, __u32 index)
{
	struct splice_work *w;
	struct splice *x;

	if (!splicing || !(p->splice & SPLICE_OPENS))
		return 0;

	w = splice_work();
	x = splice_at(index);
	if (!w || !x)
		return 0;

	*x = w->opening;
	x->generation = STATE_GENERATION(READ(c->state));
	return STATE_FLAG_SPLICED;
}

/* adopt_splice writes the row of a connection from a peer director, if it is a splice. */
static __always_inline void adopt_splice(const struct adopted *a, __u32 index, __u64 state)
{
	struct splice *x = is_spliced(a->state) ? splice_at(index) : NULL;

	if (!x)
		return;
	x->adjust = a->adjust;
	x->generation = STATE_GENERATION(state);
	x->rival_cookie = 0;
	set_step(x, STEP_OPEN);
}

static __always_inline bool is_translated(__u64 state)
{
	return STATE_FORWARD(state) == FORWARD_MASQ || is_fullnat(state);
}

/* needs_splice reports whether a packet of a known connection goes to STAGE_SPLICE. A SYN on any translated entry
 * does, because it may begin another connection there. */
static __always_inline bool needs_splice(const struct conn *c, const struct packet *p, bool reply)
{
	__u64 state;

	if (!splicing || p->protocol != IPPROTO_TCP)
		return false;
	state = READ(c->state);
	return is_spliced(state) || (!reply && p->flags & PACKET_OPENS && is_translated(state));
}

/* restore_seq undoes our change of the packet's sequence number, so that its sender accepts an ICMP error that
 * quotes it. */
static __always_inline void restore_seq(struct context *ctx, const struct packet *p)
{
	struct splice_work *w = splicing && p->splice & SPLICE_EDITED ? splice_work() : NULL;

	if (w)
		write_frame(ctx, p->transport + offsetof(struct tcphdr, seq), &w->first_seq, sizeof(w->first_seq));
}
