/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Retransmission of the SYN proxy's SYN-ACK. A client whose ACK is lost sends nothing more if its server speaks first,
 * but it answers another SYN-ACK with another ACK. The repeats go out in borrowed packets: see overdue.h.
 *
 * The table is only a help, because the cookie alone opens the connection. A flood fills it, and its size limits what
 * forged sources get beyond the first answer: SYN_ACKS * (SYN_ACK_RETRIES + 1) packets in 15 s. */
#pragma once

#include "splice/make_segment.h"
#include "splice/overdue.h"

#define SYN_ACKS 16384      /* synAckRows in splice.go */
#define SYN_ACK_WAYS 4      /* neighbouring rows that a tuple may have */
#define SYN_ACK_RETRIES 3   /* after 1, 3 and 7 s; the client is reset after 15 s */
#define SYN_ACK_SLICE 2048  /* rows that the timer examines at once */
#define SYN_ACK_PAUSE 20    /* ms between two slices */
#define SYN_ACK_REST 60000  /* ms after the last SYN, when the timer stops looking */
#define ROW_FILLING 2       /* tags are odd */

struct kept_syn_ack {
	__u32 tag; /* 0: free */
	__u32 due; /* clock, ms */
	__u32 in;  /* the interface that the SYN came in by */
	__be16 cport;
	__be16 vport;
	union addr client;
	union addr vip;
	struct draft draft;
	__u8 macs[2 * ETH_ALEN];
	__u8 family;
	__u8 tries; /* how often it was due */
	__u8 pad[6];
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* SYN_ACKS, once a service needs it */
	__type(key, __u32);
	__type(value, struct kept_syn_ack);
} syn_acks SEC(".maps"); /* programs */

static __always_inline struct kept_syn_ack *syn_ack_at(__u32 row)
{
	row %= SYN_ACKS;
	return bpf_map_lookup_elem(&syn_acks, &row);
}

static __always_inline __u32 syn_ack_tag(const struct packet *p)
{
	return p->hash >> 32 | 1;
}

/* swap_row finds one of the tuple's rows with the tag was, and gives it the tag to. It returns NULL if there is none. */
static __always_inline struct kept_syn_ack *swap_row(const struct packet *p, __u32 was, __u32 to)
{
	for (__u32 way = 0; way < SYN_ACK_WAYS; way++) {
		struct kept_syn_ack *a = syn_ack_at(p->hash + way);

		if (a && READ(a->tag) == was && __sync_val_compare_and_swap(&a->tag, was, to) == was)
			return a;
	}
	return NULL;
}

/* keep_syn_ack stores the SYN-ACK that is in the frame, for the SYN p. It returns false if there is no room. */
__noinline int keep_syn_ack(struct context *ctx, const struct packet *p, const struct draft *d)
{
	struct overdue *o = the_overdue();
	struct kept_syn_ack *a;
	__u32 now = now_ms();

	if (!p || !d || !o)
		return false;
	if (READ(o->greeted) != now)
		WRITE(o->greeted, now);

	a = swap_row(p, syn_ack_tag(p), ROW_FILLING) ?: swap_row(p, 0, ROW_FILLING);
	if (!a)
		return false;

	a->due = now + SYN_TIMEOUT;
	a->in = p->in;
	a->cport = p->sport;
	a->vport = p->dport;
	a->client = p->source;
	a->vip = p->destination;
	a->draft = *d;
	a->family = p->family;
	a->tries = 0;
	read_frame(ctx, 0, a->macs, sizeof(a->macs));
	__sync_lock_test_and_set(&a->tag, syn_ack_tag(p));
	return true;
}

/* forget_syn_ack frees the row of a client that has got its entry, or has refused the SYN-ACK. */
__noinline int forget_syn_ack(const struct packet *p)
{
	if (p)
		swap_row(p, syn_ack_tag(p), 0);
	return 0;
}

/* list_syn_ack examines the next row, and returns 1 if the list is full. Half of it is kept for the SYNs to servers. */
static long list_syn_ack(__u32 step, __u32 *now)
{
	struct overdue *o = the_overdue();
	struct kept_syn_ack *a;
	__u32 row;

	if (!o || o->added - READ(o->taken) >= OVERDUE / 2)
		return 1;

	row = o->next_row++ % SYN_ACKS;
	a = syn_ack_at(row);
	if (!a || !(READ_ACQUIRE(a->tag) & 1) || is_before(*now, a->due))
		return 0;
	if (a->tries <= SYN_ACK_RETRIES)
		a->tries++;

	a->due = *now + (SYN_TIMEOUT << a->tries);
	add_overdue(o, row | OVERDUE_SYN_ACK);
	return 0;
}

/* list_syn_acks is the timer's part: it lists the overdue rows of a slice. */
static __always_inline void list_syn_acks(__u32 now)
{
	struct overdue *o = splicing ? the_overdue() : NULL;

	if (!o || now - READ(o->greeted) > SYN_ACK_REST || now - o->listed < SYN_ACK_PAUSE)
		return;
	o->listed = now;
	bpf_loop(SYN_ACK_SLICE, list_syn_ack, &now, 0);
}

#ifdef HOOK_TC

/* has_its_entry reports whether the client of a SYN-ACK is connected. A late copy of its SYN may have left a row. */
__noinline int has_its_entry(const struct packet *p, __u32 isn)
{
	struct splice *x;
	struct conn *c;
	__u32 slot;

	c = p ? find(p, &slot) : NULL;
	x = c ? splice_of(SLOT_INDEX(slot), READ(c->state)) : NULL;
	return x && x->adjust.isn == isn;
}

/* repeat_syn_ack turns a lent frame into a row's SYN-ACK, or into the RST that follows the last one. */
__noinline int repeat_syn_ack(struct context *ctx, struct packet *p, __u32 row)
{
	struct kept_syn_ack *a = syn_ack_at(row);
	struct control *k = control();
	__u8 macs[2 * ETH_ALEN];
	struct draft d;
	bool last;
	__u32 in;

	if (!p || !a || !k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	p->source = a->client;
	p->destination = a->vip;
	p->sport = a->cport;
	p->dport = a->vport;
	p->family = a->family;
	p->protocol = IPPROTO_TCP;
	d = a->draft;
	in = a->in;
	last = a->tries > SYN_ACK_RETRIES;
	__builtin_memcpy(macs, a->macs, sizeof(macs));
	hash_packet(p);

	if (__sync_fetch_and_add(&a->tag, 0) != syn_ack_tag(p))
		return finish(OUTCOME_DROP_HANDSHAKE, XDP_DROP); /* the client has answered meanwhile */

	if (is_standby(&a->vip, k) || has_its_entry(p, d.ack - 1)) { /* Linux 6.1 takes no key from p */
		forget_syn_ack(p);
		return finish(OUTCOME_DROP_HANDSHAKE, XDP_DROP);
	}

	if (last) {
		forget_syn_ack(p);
		d = (struct draft){ .flags = TCP_RST | TCP_ACK, .seq = d.seq + 1, .ack = d.ack, .back = true };
	}

	if (!make_segment(ctx, p, &d) || write_frame(ctx, 0, macs, sizeof(macs)))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	return finish(last ? OUTCOME_ANSWER_RESET : OUTCOME_ANSWER_SYN_ACK_AGAIN, bpf_redirect(in, 0));
}

#endif
