/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Fragmenting an IPv4 packet without DF that does not fit (RFC 791, Section 3.2; RFC 7915, Section 4.1).
 *
 * A program can send only the packet that it was called with, so TC makes the pieces, at lo (pieces.h). The packet goes
 * there in a carrier: an outer header whose options say what to do. lo has no offloads for tunnels, so on the way the
 * kernel splits a GSO packet and finishes checksums, which no device could do for fragments. */
#pragma once

#include "forward/leave.h"
#include "packet/protocol.h"
#include "forward/resize.h"

/* What a piece still needs, and so what the carrier's way holds. */
enum after_cut {
	CUT_LEAVES,   /* nothing: the hop */
	CUT_TUNNELED, /* STAGE_TUNNEL: the server's slot, below the upper half of the flow's hash */
	CUT_NAT64,    /* STAGE_NAT64: the entry's slot word, below its generation */
};

struct carrier {
	struct iphdr ip;
	__u16 mtu;
	__u16 piece; /* of a clone, from 1; 0 in the packet itself */
	__u64 way;
	__u32 outcome; /* of the first piece */
	__u32 after;   /* enum after_cut */
};

/* may_cut reports whether a packet's sender lets routers fragment it. */
static __always_inline bool may_cut(struct context *ctx, const struct packet *p)
{
	struct iphdr *ip = (void *)(long)ctx->data + ETH_HLEN;

	return p->family == FAMILY_V4 && (void *)(ip + 1) <= (void *)(long)ctx->data_end &&
	       !(ip->frag_off & bpf_htons(IP_DONT_FRAGMENT));
}

/* cut sends an IPv4 packet on in pieces of at most mtu bytes, and returns the result of finish. The first piece counts
 * as outcome, and the others as fragments. */
__noinline int cut(struct context *ctx, __u32 mtu, __u32 outcome, __u32 after, __u64 way)
{
	struct carrier c = {
		.ip = { .version = 4, .ihl = sizeof(c) / 4, .frag_off = bpf_htons(IP_DONT_FRAGMENT), .protocol = IPPROTO_IPIP },
		.mtu = mtu, .outcome = outcome, .after = after, .way = way,
	};
	struct {
		__u16 before; /* aligns the note, as the stack requires */
		struct ethhdr eth;
	} __attribute__((aligned(8))) h = { .eth.h_proto = bpf_htons(ETH_P_IP) };

	hand_over(&h.eth, ROW_CUT, 0);
	if (grow_for_tunnel(ctx, sizeof(c), FAMILY_V4, TUNNEL_IPIP) && !grow_unmarked(ctx, sizeof(c)))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	if (write_frame(ctx, 0, &h.eth, sizeof(h.eth)) || !store(ctx, ETH_HLEN, &c, sizeof(c)))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return finish(OUTCOME_HOLD_CUT, AT_TC ? bpf_redirect(LOOPBACK_IFINDEX, 0) : XDP_PASS);
}

/* leave_within is leave for a packet that may be too large. mtu is the one that it exceeds, or 0. */
static __always_inline int leave_within(struct context *ctx, __u64 hop, __u32 mtu, enum outcome outcome)
{
	return unlikely(mtu) ? cut(ctx, mtu, outcome, CUT_LEAVES, hop) : leave(ctx, hop, outcome);
}
