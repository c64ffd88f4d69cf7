/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Making the fragments of a packet in a carrier, at TC: see cut.h. The packet is cloned into lo once for each piece, and
 * there each clone keeps only its own bytes. The pieces have the sizes that Linux gives them. */
#pragma once

#include "fragment/cut.h"
#include "observe/end.h"
#include "fragment/fragments.h"
#include "packet/options.h"

#define MOST_REMOVED 0xffe /* bytes, by one call of bpf_skb_adjust_room; even */
#define MOVED 56           /* bytes at a time; what it moves too much is within the carrier and the IP header */
#define REMOVALS 5         /* enough for 16 KiB, beyond which the kernel adds no carrier */

struct carried {
	struct carrier carrier;
	struct iphdr ip;
};

static __always_inline bool is_carrier(void *frame)
{
	return is_handed_over(frame) && handed_row(frame) == ROW_CUT;
}

static __always_inline bool read_carried(struct __sk_buff *skb, struct carried *h)
{
	return !read_frame(skb, ETH_HLEN, h, offsetof(struct carried, ip) + sizeof(h->ip));
}

/* header_size returns the bytes of the packet's IP header, with its options. */
static __always_inline __u32 header_size(const struct carried *h)
{
	return h->ip.ihl * 4;
}

/* piece_step returns the bytes of data in each piece but the last, which may have up to 7 more. */
static __always_inline __u32 piece_step(const struct carried *h)
{
	return (h->carrier.mtu - header_size(h)) & ~7;
}

struct piece_loop {
	struct __sk_buff *skb;
	__u32 end, by; /* of move_chunk */
};

static long clone_piece(__u32 i, struct piece_loop *l)
{
	__u16 piece = i + 1;

	if (store(l->skb, ETH_HLEN + offsetof(struct carrier, piece), &piece, sizeof(piece)) &&
	    !bpf_clone_redirect(l->skb, LOOPBACK_IFINDEX, BPF_F_INGRESS))
		return 0;
	finish(OUTCOME_DROP_FRAGMENT, XDP_DROP); /* lo's queue is full */
	return 1;
}

/* clone_pieces consumes a packet in a carrier. A GSO packet's last segment may fit, and is one piece then. */
__noinline int clone_pieces(struct __sk_buff *skb)
{
	struct piece_loop l = { .skb = skb };
	struct carried h = {};
	__u32 length, excess;

	if (!read_carried(skb, &h) || (skb->vlan_present && bpf_skb_vlan_pop(skb)))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	length = bpf_ntohs(h.ip.tot_len);
	if (h.carrier.mtu < SMALLEST_MTU || (bpf_ntohs(h.ip.frag_off) & IP_OFFSET) * 8 + length > 0xffff)
		return finish(OUTCOME_DROP_FRAGMENT, XDP_DROP);

	excess = length > h.carrier.mtu ? length - h.carrier.mtu : 0;
	if (excess && h.ip.frag_off == bpf_htons(IP_DONT_FRAGMENT)) {
		/* Only without pmtu_disc. Such a packet's identification need not be unique (RFC 6864, Section 4.1). */
		h.ip.id = bpf_get_prandom_u32();
		if (!store(skb, ETH_HLEN + sizeof(h.carrier), &h.ip, sizeof(h.ip)))
			return finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	}

	bpf_loop(1 + (excess + piece_step(&h) - 1) / piece_step(&h), clone_piece, &l, 0);
	return 0;
}

/* move_chunk moves bytes towards the frame's end, the last ones first. */
static long move_chunk(__u32 i, struct piece_loop *l)
{
	__u8 chunk[MOVED];

	l->end -= MOVED;
	if (!read_frame(l->skb, l->end, chunk, MOVED) && store(l->skb, l->end + l->by, chunk, MOVED))
		return 0;
	l->by = 0;
	return 1;
}

/* keep_data leaves only these bytes of the frame, behind room for an IP header. The kernel does not shorten the end of a
 * tunnel's packet, so the bytes move there, and the front is removed. */
static __always_inline bool keep_data(struct __sk_buff *skb, __u32 at, __u32 length, __u32 room)
{
	struct piece_loop l = { .skb = skb, .end = at + length, .by = skb->len - at - length };
	__u32 ahead = skb->len - length - room - ETH_HLEN, part = 0;
	__s64 sum;

	if (l.by && (bpf_loop((length + MOVED - 1) / MOVED, move_chunk, &l, 0) < 0 || !l.by))
		return false;

	for (int i = 0; i < REMOVALS && ahead; i++, ahead -= part) {
		part = ahead < MOST_REMOVED ? ahead : MOST_REMOVED;
		if (bpf_skb_adjust_room(skb, -part, BPF_ADJ_ROOM_MAC, 0))
			return false;
	}

	sum = bpf_csum_update(skb, 0);
	if (part & 1 && sum >= 0) /* high and low bytes have changed places in a network card's sum */
		update_skb_csum(skb, fold32(replaced32(sum, (__u32)sum << 8 | (__u32)sum >> 24)));

	return !ahead;
}

/* An IPv4 header with its options. */
union long_header {
	struct iphdr ip;
	__be32 word[16];
};

/* keep_piece turns a clone into its fragment, and returns false if that fails. Each piece has all the options: the
 * receiver takes those of the first. */
__noinline int keep_piece(struct __sk_buff *skb, const struct carried *h)
{
	union long_header header = {};
	__u32 size, offset, length, fragment;

	if (!h)
		return false;

	size = header_size(h);
	MERGE(size);
	size = ((size - 1) & (sizeof(header) - 1)) + 1;
	if (read_frame(skb, ETH_HLEN + sizeof(h->carrier), &header, size))
		return false;

	offset = (h->carrier.piece - 1) * piece_step(h);
	length = bpf_ntohs(h->ip.tot_len) - offset;
	fragment = bpf_ntohs(h->ip.frag_off) + offset / 8;

	if (length > h->carrier.mtu) {
		length = size + piece_step(h);
		fragment |= IP_MORE_FRAGMENTS;
	}

	if (fragment != IP_DONT_FRAGMENT)
		fragment &= ~IP_DONT_FRAGMENT;

	header.ip.tot_len = bpf_htons(length);
	header.ip.frag_off = bpf_htons(fragment);
	header.ip.check = 0;
	header.ip.check = fold(bpf_csum_diff(NULL, 0, header.word, sizeof(header), 0));
	return keep_data(skb, ETH_HLEN + sizeof(h->carrier) + size + offset, length - size, size) &&
	       store(skb, ETH_HLEN, &header, size);
}

/* piece_leaves is leave for a hook that writes only by helpers. */
static __always_inline int piece_leaves(struct __sk_buff *skb, __u64 hop, enum outcome outcome)
{
	struct device *d = device_at(HOP_DEVICE(hop));
	__u32 macs[3];
	int verdict;

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	verdict = transmit(skb, macs, d, hop, 0);
	if (write_frame(skb, 0, macs, sizeof(macs)))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return finish(is_repeated_question(hop) ? OUTCOME_ANSWER_ASK_NEIGHBOUR : outcome, verdict);
}

/* parse_piece fills in scratch's packet, as the stages before the cut would have done for such a fragment. */
__noinline int parse_piece(struct __sk_buff *skb)
{
	struct scratch *s = scratch();

	if (!s)
		return 0;
	s->packet = (struct packet){ .in = LOOPBACK_IFINDEX };
	if (parse(skb, &s->packet) == PARSED_CHAIN)
		parse_chain(skb);
	return 0;
}

static __always_inline int forward_piece(struct __sk_buff *skb, struct scratch *s, struct carried *h)
{
	const struct carrier *c = &h->carrier;
	bool kept = keep_piece(skb, h);

	parse_piece(skb);
	if (!kept)
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	s->outcome = c->piece > 1 ? OUTCOME_FORWARD_FRAGMENT : c->outcome;
	if (c->after == CUT_LEAVES)
		return piece_leaves(skb, c->way, s->outcome);

	s->slot = c->way;
	s->packet.hash = c->way;

	if (c->after == CUT_TUNNELED)
		return tail_call(skb, STAGE_TUNNEL);
	if (!conn_of_fragment(&(struct fragment){ .slot_word = s->slot, .generation = c->way >> 32 }))
		return finish(OUTCOME_DROP_FRAGMENT, XDP_DROP); /* the entry was reused while the piece was queued */

	return tail_call(skb, STAGE_NAT64);
}

/* unload_carrier handles a carrier or its clone, and returns TC's verdict. */
static __always_inline int unload_carrier(struct __sk_buff *skb)
{
	struct scratch *s = scratch();
	struct carried h = {};

	if (s && read_carried(skb, &h) && h.carrier.piece)
		return end(skb, &s->packet, forward_piece(skb, s, &h));
	clone_pieces(skb);
	return TC_ACT_SHOT;
}
