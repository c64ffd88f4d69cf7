/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Fragmenting a server's UDP for NAT64 (RFC 7915, Section 4.1). An IPv4 sender without DF relies on routers for that,
 * and DNS servers ignore "fragmentation needed" on purpose. TC cuts the packet into two IPv4 fragments, and reinjects
 * them. Each is then counted and translated as any other. */
#pragma once

#include "hand_over.h"
#include "replay.h"

#define NOT_SPLIT (-1)
#define LARGEST_WHOLE 1480 /* bytes of IPv4 that make 1,500 of IPv6 */

#ifdef HOOK_TC

/* awaits_checksum reports whether a device has yet to finish the UDP checksum (CHECKSUM_PARTIAL), which it can't do for
 * fragments. The helper leaves such a field alone. */
static __always_inline bool awaits_checksum(struct context *ctx)
{
	const __u32 at = ETH_HLEN + sizeof(struct iphdr) + offsetof(struct udphdr, check);
	__sum16 was = 0, is = 0;

	return read_frame(ctx, at, &was, sizeof(was)) || bpf_l4_csum_replace(ctx, at, 0, 1, 0) ||
	       read_frame(ctx, at, &is, sizeof(is)) || write_frame(ctx, at, &was, sizeof(was)) || is == was;
}

/* reinject sends a clone in again, with these fields in its IP header. */
static __always_inline bool reinject(struct context *ctx, struct iphdr *ip, __u16 length, __u16 fragment)
{
	ip->tot_len = bpf_htons(length);
	ip->frag_off = bpf_htons(fragment);
	ip->check = 0;
	ip->check = fold(bpf_csum_diff(NULL, 0, (void *)ip, sizeof(*ip), 0));
	ctx->tc_index = REPLAYED;
	return !bpf_skb_store_bytes(ctx, ETH_HLEN, ip, sizeof(*ip), BPF_F_RECOMPUTE_CSUM) &&
	       !bpf_clone_redirect(ctx, ctx->ifindex, BPF_F_INGRESS);
}

/* split consumes a packet with the header ip, or returns NOT_SPLIT. The first piece keeps the rest of the frame as padding,
 * because the second still needs those bytes. */
static __always_inline int split(struct context *ctx, struct iphdr *ip)
{
	__u16 length = bpf_ntohs(ip->tot_len), fragment = bpf_ntohs(ip->frag_off);

	if (segment_size(ctx) || (!fragment && awaits_checksum(ctx)))
		return NOT_SPLIT;
	if (!reinject(ctx, ip, sizeof(*ip) + SPLIT_DATA, fragment | IP_MORE_FRAGMENTS) ||
	    bpf_skb_adjust_room(ctx, -SPLIT_DATA, BPF_ADJ_ROOM_NET, 0) ||
	    !reinject(ctx, ip, length - SPLIT_DATA, fragment + SPLIT_DATA / 8))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	return finish(OUTCOME_HOLD_REPLAY, XDP_DROP);
}

/* trim_piece removes the padding of a first piece. */
static __always_inline bool trim_piece(struct context *ctx, const struct packet *p)
{
	return p->length != sizeof(struct iphdr) + SPLIT_DATA || !set_length(ctx, ETH_HLEN + sizeof(struct iphdr) + SPLIT_DATA);
}

#else

static __always_inline int split(struct context *ctx, struct iphdr *ip)
{
	void *data = (void *)(long)ctx->data;

	if (data + ETH_HLEN > (void *)(long)ctx->data_end)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return hand_over(data, ROW_ENTRY, 0);
}

static __always_inline bool trim_piece(struct context *ctx, const struct packet *p)
{
	return true;
}

#endif

/* needs_split reports whether a packet may be fragmented, and should be. A fragment is cut to IPv6's smallest MTU. A
 * whole datagram stays whole if it fits Ethernet, because many IPv6 networks drop fragments. */
static __always_inline bool needs_split(const struct iphdr *ip)
{
	__u16 fragment = bpf_ntohs(ip->frag_off), length = bpf_ntohs(ip->tot_len);

	if (fragment & IP_DONT_FRAGMENT || (fragment & IP_OFFSET) + SPLIT_DATA / 8 > IP_OFFSET)
		return false;
	return fragment || length > LARGEST_WHOLE;
}
