/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The frame, at XDP or at TC. Everything is inlined, so each program has the code of one hook only.
 *
 * Headers are copied, not pointed to: at TC they may lie in pages, and a program that writes through
 * a pointer makes the kernel copy every shared packet, also those that it leaves alone. */
#pragma once

#include <stdbool.h>
#include <linux/if_ether.h>

#include "maps.h"

struct frame {
	void *ctx; /* struct __sk_buff at TC, else struct xdp_md */
	bool at_tc;
};

static __always_inline struct __sk_buff *skb_of(const struct frame *f)
{
	return f->ctx;
}

static __always_inline __u32 length_of(const struct frame *f)
{
	return f->at_tc ? skb_of(f)->len : bpf_xdp_get_buff_len(f->ctx);
}

/* load and store return false if the frame is too short. */
static __always_inline bool load(const struct frame *f, __u32 at, void *to, __u32 size)
{
	if (f->at_tc)
		return !bpf_skb_load_bytes(f->ctx, at, to, size);
	return !bpf_xdp_load_bytes(f->ctx, at, to, size);
}

/* store writes bytes after the Ethernet header, and updates the network card's sum of the frame. */
static __always_inline bool store(const struct frame *f, __u32 at, void *from, __u32 size)
{
	if (f->at_tc)
		return !bpf_skb_store_bytes(f->ctx, at, from, size, BPF_F_RECOMPUTE_CSUM);
	return !bpf_xdp_store_bytes(f->ctx, at, from, size);
}

/* first_buffer_has reports whether the first buffer holds that many bytes, up to 255. A driver may leave it empty: mlx5 does
 * at a large MTU. */
static __always_inline bool first_buffer_has(struct xdp_md *ctx, __u8 bytes)
{
	return (void *)(long)ctx->data + bytes <= (void *)(long)ctx->data_end;
}

/* is_gso reports whether the frame stands for many packets: GRO has verified and merged them, or a local sender has
 * not segmented them. Its checksum fields are meaningless. */
static __always_inline bool is_gso(const struct frame *f)
{
	return f->at_tc && skb_of(f)->gso_size;
}

/* sum_is_pending reports whether a sender on this host has left a checksum to a device (CHECKSUM_PARTIAL).
 * BPF can't read that state, but bpf_l4_csum_replace changes no field of such a frame. */
static __always_inline bool sum_is_pending(const struct frame *f)
{
	const __u32 at = ETH_ALEN; /* any word will do, and no checksum covers the source MAC */
	__u16 before, after;

	if (!f->at_tc || !load(f, at, &before, sizeof(before)) ||
	    bpf_l4_csum_replace(f->ctx, at, 0, 1, sizeof(before)) ||
	    !load(f, at, &after, sizeof(after)))
		return false;
	bpf_skb_store_bytes(f->ctx, at, &before, sizeof(before), 0);
	return before == after;
}

static __always_inline bool cut_at_xdp(struct xdp_md *ctx, __u32 size, __be16 protocol)
{
	struct ethhdr eth;

	if (bpf_xdp_load_bytes(ctx, 0, &eth, sizeof(eth)) || bpf_xdp_adjust_head(ctx, size))
		return false;
	eth.h_proto = protocol;
	return !bpf_xdp_store_bytes(ctx, 0, &eth, sizeof(eth));
}

static __always_inline bool cut_at_tc(struct __sk_buff *skb, __u32 size, __be16 protocol)
{
	__s32 wanted = skb->len - size;

	/* Before Linux 6.3 only this helper can change the family. It adds or takes 20 bytes at the front. */
	if (skb->protocol != protocol &&
	    (bpf_skb_change_proto(skb, protocol, 0) ||
	     bpf_skb_store_bytes(skb, 2 * ETH_ALEN, &protocol, sizeof(protocol), 0)))
		return false;
	return !bpf_skb_adjust_room(skb, wanted - skb->len, BPF_ADJ_ROOM_MAC, BPF_F_ADJ_ROOM_FIXED_GSO);
}

/* cut removes size bytes after the Ethernet header, and sets the EtherType to protocol. */
static __always_inline bool cut(const struct frame *f, __u32 size, __be16 protocol)
{
	return f->at_tc ? cut_at_tc(f->ctx, size, protocol) : cut_at_xdp(f->ctx, size, protocol);
}
