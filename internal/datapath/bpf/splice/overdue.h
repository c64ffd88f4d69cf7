/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Retransmission of the SYN proxy's SYN while the client is silent, as it is if its server speaks first.
 *
 * A timer can't send a packet. So the sweep lists the overdue connections, and the next packet that leaves this host
 * is cloned into lo, where the clone becomes the SYN. syn_acks.h uses the same list. On a host that sends nothing, the
 * director's process lends a packet: see Lend in splice.go. */
#pragma once

#include "table/half_open.h"
#include "splice/splice_state.h"
#include "hook/stages.h"

#define SYN_TIMEOUT 1000 /* ms until the first retransmission (RFC 6298, Section 2.1) */
#define SYN_RETRIES 4    /* then the client is reset, after 31 s */
#define OVERDUE 256
#define OVERDUE_SYN_ACK (1u << 31) /* the index is a row of syn_acks */

/* A ring of entries. Only the timer adds. */
struct overdue {
	__u32 added;
	__u32 taken;
	__u32 index[OVERDUE];
	__u32 next_row; /* the timer: of syn_acks */
	__u32 listed;   /* the timer: clock, ms, when it last looked there */
	__u32 greeted;  /* programs: clock, ms, of the last SYN-ACK */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct overdue);
} overdue_syns SEC(".maps"); /* programs */

static __always_inline struct overdue *the_overdue(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&overdue_syns, &zero);
}

static __always_inline void add_overdue(struct overdue *o, __u32 index)
{
	o->index[o->added % OVERDUE] = index;
	FENCE(index);
	__sync_fetch_and_add(&o->added, 1);
}

/* note_overdue lists a connection if it is time to send its SYN again. */
static __always_inline void note_overdue(__u32 index, __u64 state, __u32 now)
{
	struct splice *x = splicing && is_half_open(state) ? splice_of(index, state) : NULL;
	struct overdue *o;

	if (!x || step_of(x) != STEP_PENDING || is_before(now, x->due))
		return;

	o = the_overdue();
	if (!o || o->added - READ(o->taken) >= OVERDUE)
		return;
	if (x->tries <= SYN_RETRIES)
		x->tries++;

	x->due = now + (SYN_TIMEOUT << x->tries);
	add_overdue(o, index);
}

#ifdef HOOK_TC

#define LENT 0xd710 /* the tc_index of such a clone. No frame from the wire has it. */

/* lend clones a packet at egress, if a SYN or SYN-ACK is overdue. */
static __always_inline void lend(struct __sk_buff *skb)
{
	struct overdue *o = splicing ? the_overdue() : NULL;
	__u32 tc_index;

	if (!o || READ(o->added) == READ(o->taken) || has_tag(skb) ||
	    (skb->protocol != bpf_htons(ETH_P_IP) && skb->protocol != bpf_htons(ETH_P_IPV6)))
		return;

	tc_index = skb->tc_index;
	skb->tc_index = LENT;
	bpf_clone_redirect(skb, LOOPBACK_IFINDEX, BPF_F_INGRESS);
	skb->tc_index = tc_index;
}

static __always_inline bool is_lent(struct __sk_buff *skb)
{
	return splicing && skb->tc_index == LENT;
}

/* use_lent gives a clone to the first overdue connection, and lends it to the next. So one packet empties the list. */
static __always_inline int use_lent(struct __sk_buff *skb)
{
	struct overdue *o = the_overdue();
	struct scratch *s = scratch();
	__u32 taken = o ? READ(o->taken) : 0;

	if (!o || !s || taken == READ_ACQUIRE(o->added))
		return TC_ACT_SHOT;

	s->slot = READ(o->index[taken % OVERDUE]);
	if (__sync_val_compare_and_swap(&o->taken, taken, taken + 1) != taken)
		return TC_ACT_SHOT;

	lend(skb);
	s->packet = (struct packet){ .in = LOOPBACK_IFINDEX, .splice = SPLICE_LENT };
	skb->tc_index = 0;
	skb->mark = 0;
	jump(skb, STAGE_SPLICE);
	return TC_ACT_SHOT;
}

#endif
