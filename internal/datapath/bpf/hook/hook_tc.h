/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The TC variant of the hook functions. Include hook.h instead. */
#pragma once

#define AT_TC true
#define context __sk_buff
#define HOOK_SECTION "tc"
#define ENTRY drover_tc

#define PACKET_HOST 0 /* of linux/if_packet.h */
#define PACKET_OTHERHOST 3

/* verdict_of translates a step's verdict for the kernel. */
static __always_inline int verdict_of(int verdict)
{
	if (verdict == XDP_PASS)
		return TC_ACT_UNSPEC;
	return verdict == XDP_DROP ? TC_ACT_SHOT : verdict;
}

/* ingress_ifindex_of returns the index of the device that runs the program. */
static __always_inline __u32 ingress_ifindex_of(struct context *ctx)
{
	return ctx->ifindex;
}

/* has_tag is true for a VLAN tag in the metadata. */
static __always_inline bool has_tag(struct context *ctx)
{
	return ctx->vlan_present;
}

/* is_for_other_host is true if the kernel has found another machine's MAC in the frame. */
static __always_inline bool is_for_other_host(struct context *ctx)
{
	return ctx->pkt_type == PACKET_OTHERHOST;
}

/* has_priority_tag is true for a tag with ID 0, which names no VLAN (IEEE 802.1Q, Table 9-2). */
static __always_inline bool has_priority_tag(struct context *ctx)
{
	return ctx->vlan_present && !(ctx->vlan_tci & VLAN_ID);
}

/* pull makes the first bytes of the frame directly readable, between data and data_end. */
static __always_inline void pull(struct context *ctx, __u32 bytes)
{
	bpf_skb_pull_data(ctx, ctx->len < bytes ? ctx->len : bytes);
}

/* segment_size returns the bytes of payload in each segment of a GSO packet; 0 for any other. */
static __always_inline __u32 segment_size(struct context *ctx)
{
	return ctx->gso_size;
}

/* socket_mark returns the mark that SO_MARK or netfilter has put on a packet of this host. */
static __always_inline __u32 socket_mark(struct context *ctx)
{
	return ctx->mark;
}

static __always_inline __u64 frame_length(struct context *ctx)
{
	return ctx->len;
}

static __always_inline long read_frame(struct context *ctx, __u32 at, void *to, __u32 length)
{
	return bpf_skb_load_bytes(ctx, at, to, length);
}

static __always_inline long write_frame(struct context *ctx, __u32 at, void *from, __u32 length)
{
	return bpf_skb_store_bytes(ctx, at, from, length, 0);
}

static __always_inline long set_length(struct context *ctx, __u32 length)
{
	return bpf_skb_change_tail(ctx, length, 0);
}
