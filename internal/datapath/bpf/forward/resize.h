/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Making room in a frame, for a tunnel's headers or for an answer. XDP only moves the frame's ends. At TC, what the
 * socket buffer says about offloads has to stay true as well. */
#pragma once

#include <stddef.h>

#include "packet/checksum.h"
#include "packet/parse.h"

#define MAX_KEPT 64  /* bytes of a packet that an answer is made from */
#define MAX_OUTER 52 /* bytes of a tunnel's headers: IPv6, UDP and GUE */

static __always_inline __be16 ether_type_of(__u8 family)
{
	return family == FAMILY_V4 ? bpf_htons(ETH_P_IP) : bpf_htons(ETH_P_IPV6);
}

#ifdef HOOK_TC

/* store writes into the IP packet, and keeps a network card's sum of it right. */
static __always_inline bool store(struct context *ctx, __u32 at, void *from, const __u32 size)
{
	return !bpf_skb_store_bytes(ctx, at, from, size, BPF_F_RECOMPUTE_CSUM);
}

/* grow_for_tunnel makes room for the outer headers. The flags let GSO repeat them in front of each segment, and keep
 * the segments' size, which the caller has checked against the MTU. */
static __always_inline long grow_for_tunnel(struct context *ctx, __u32 size, __u8 family, __u32 type)
{
	__u64 flags = BPF_F_ADJ_ROOM_FIXED_GSO;

	flags |= family == FAMILY_V4 ? BPF_F_ADJ_ROOM_ENCAP_L3_IPV4 : BPF_F_ADJ_ROOM_ENCAP_L3_IPV6;
	if (type == TUNNEL_GUE)
		flags |= BPF_F_ADJ_ROOM_ENCAP_L4_UDP;
	else if (type == TUNNEL_GRE)
		flags |= BPF_F_ADJ_ROOM_ENCAP_L4_GRE;
	return bpf_skb_adjust_room(ctx, size, BPF_ADJ_ROOM_MAC, flags);
}

/* grow_unmarked makes room in a single packet without telling the kernel of a tunnel. */
static __always_inline bool grow_unmarked(struct context *ctx, __u32 size)
{
	return !segment_size(ctx) && !bpf_skb_adjust_room(ctx, size, BPF_ADJ_ROOM_MAC, 0);
}

/* shrink_headers removes bytes between the Ethernet header and the transport's. At XDP the IP header must be written
 * anew. */
static __always_inline bool shrink_headers(struct context *ctx, __u32 size)
{
	return !bpf_skb_adjust_room(ctx, -size, BPF_ADJ_ROOM_NET, BPF_F_ADJ_ROOM_FIXED_GSO);
}

/* drop_jumbo_header removes BIG TCP's hop-by-hop header, if there is one. GSO can't do so inside a tunnel. */
static __always_inline bool drop_jumbo_header(struct context *ctx, struct packet *p)
{
	if (!is_jumbo(ctx, p))
		return true;
	p->length -= JUMBO_HEADER;
	p->transport -= JUMBO_HEADER;
	return shrink_headers(ctx, JUMBO_HEADER) &&
	       !bpf_skb_store_bytes(ctx, ETH_HLEN + offsetof(struct ipv6hdr, nexthdr), &p->protocol, 1, 0);
}

/* sum_outer adds the finished outer headers to a network card's sum of the packet (CHECKSUM_COMPLETE). */
__noinline long sum_outer(struct context *ctx, __u64 size)
{
	__be32 outer[MAX_OUTER / 4] = {};

	if (bpf_csum_update(ctx, 0) < 0)
		return 0; /* there is none */

	size--;
	MERGE(size); /* so that the verifier of 6.1 sees both bounds */

	if (size >= sizeof(outer) || read_frame(ctx, ETH_HLEN, outer, size + 1))
		return -1;

	update_skb_csum(ctx, bpf_csum_diff(NULL, 0, outer, sizeof(outer), 0));
	return 0;
}

#define PAST_TRANSPORT 64 /* bytes: without options, TCP and UDP begin earlier in a frame */

/* past_transport returns an offset before which the frame's TCP or UDP header begins. */
static __always_inline __u32 past_transport(struct context *ctx)
{
	struct ipv6hdr *v6 = frame_at(ctx, ETH_HLEN);
	struct iphdr *v4 = frame_at(ctx, ETH_HLEN);
	bool has_options;

	if ((void *)(v4 + 1) > (void *)(long)ctx->data_end)
		return PAST_TRANSPORT;
	has_options = v4->version == 4 ? v4->ihl > 5 : is_extension(v6->nexthdr);
	return has_options ? MAX_HEADERS : PAST_TRANSPORT;
}

/* blank_frame turns the packet into a linear frame of a length, without offloads. Its contents are lost.
 *
 * A new length ends GSO and CHECKSUM_COMPLETE. No helper ends CHECKSUM_PARTIAL, with which the next device would write
 * a checksum into our answer. But the kernel ends it when the header that it belongs to is removed. */
static __always_inline long blank_frame(struct context *ctx, __u32 length, __u32 ether_type)
{
	__u32 headers = past_transport(ctx);

	if (set_length(ctx, headers + PAST_TRANSPORT) || bpf_skb_adjust_room(ctx, -headers, BPF_ADJ_ROOM_MAC, 0) ||
	    bpf_skb_adjust_room(ctx, headers, BPF_ADJ_ROOM_MAC, 0))
		return -1;
	if (ctx->protocol != ether_type && bpf_skb_change_proto(ctx, ether_type, 0))
		return -1;
	return set_length(ctx, length);
}

static __always_inline bool keep_only(struct context *ctx, __u8 family, __u32 from, const __u32 keep, __u32 room)
{
	__u8 kept[MAX_KEPT];

	return !read_frame(ctx, ETH_HLEN + from, kept, keep) &&
	       !blank_frame(ctx, ETH_HLEN + room + keep, ether_type_of(family)) &&
	       !bpf_skb_store_bytes(ctx, ETH_HLEN + room, kept, keep, 0);
}

#else

static __always_inline bool store(struct context *ctx, __u32 at, void *from, const __u32 size)
{
	return !bpf_xdp_store_bytes(ctx, at, from, size);
}

static __always_inline long grow_for_tunnel(struct context *ctx, __u32 size, __u8 family, __u32 type)
{
	return bpf_xdp_adjust_head(ctx, -(int)size);
}

static __always_inline bool grow_unmarked(struct context *ctx, __u32 size)
{
	return false;
}

static __always_inline bool shrink_headers(struct context *ctx, __u32 size)
{
	struct ethhdr eth = {};

	return !read_frame(ctx, 0, &eth, sizeof(eth)) && !bpf_xdp_adjust_head(ctx, size) &&
	       store(ctx, 0, &eth, sizeof(eth));
}

static __always_inline bool drop_jumbo_header(struct context *ctx, struct packet *p)
{
	return true;
}

static __always_inline long sum_outer(struct context *ctx, __u64 size)
{
	return 0;
}

static __always_inline bool keep_only(struct context *ctx, __u8 family, __u32 from, const __u32 keep, __u32 room)
{
	return !set_length(ctx, ETH_HLEN + from + keep) && !bpf_xdp_adjust_head(ctx, (int)from - (int)room);
}

#endif

/* prepare_answer turns the frame into the start of an answer: the Ethernet header with swapped MACs, room bytes for
 * new headers, and keep bytes of the original IP packet starting at offset from. */
static __always_inline bool prepare_answer(struct context *ctx, __u8 family, __u32 from, const __u32 keep, __u32 room)
{
	struct ethhdr was = {}, *eth;

	if (read_frame(ctx, 0, &was, sizeof(was)) || !keep_only(ctx, family, from, keep, room))
		return false;

	eth = (void *)(long)ctx->data;
	if ((void *)(eth + 1) > (void *)(long)ctx->data_end)
		return false;

	__builtin_memcpy(eth->h_dest, was.h_source, ETH_ALEN);
	__builtin_memcpy(eth->h_source, was.h_dest, ETH_ALEN);
	eth->h_proto = ether_type_of(family);
	return true;
}
