/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* What each hook does with a frame before it is parsed. */
#pragma once

#include "forward/device.h"
#include "forward/hand_over.h"
#include "maps/vlan.h"
#include "packet/parse.h"
#include "hook/receipt.h"

#ifdef HOOK_TC

#define TCP4_HEADERS (ETH_HLEN + sizeof(struct iphdr) + sizeof(struct tcphdr))
#define TCP6_HEADERS (ETH_HLEN + sizeof(struct ipv6hdr) + sizeof(struct tcphdr))

/* shows_tcp reports whether a TCP header lies between data and data_end. The payload is usually in pages of its own,
 * and pulling any of it would copy the headers. */
static __always_inline bool shows_tcp(struct context *ctx)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	struct ipv6hdr *v6 = data + ETH_HLEN;
	struct iphdr *v4 = data + ETH_HLEN;

	if (ctx->protocol == bpf_htons(ETH_P_IP))
		return data + TCP4_HEADERS <= end && v4->protocol == IPPROTO_TCP;
	return data + TCP6_HEADERS <= end && v6->nexthdr == IPPROTO_TCP;
}

#define MAX_PRIORITY_TAGS 2 /* a provider's and a customer's */

/* untag removes a frame's priority tags. It returns 0 if no tag is left, and otherwise the frame's result. TC sees a
 * VLAN's packet again at the VLAN's device. Linux removes any number of priority tags, so none may be left for it. */
static __always_inline int untag(struct context *ctx)
{
	for (int i = 0; i < MAX_PRIORITY_TAGS && has_priority_tag(ctx); i++) {
		if (bpf_skb_vlan_pop(ctx))
			return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	}

	if (has_priority_tag(ctx))
		return finish(OUTCOME_DROP_FORGED, XDP_DROP);
	return has_tag(ctx) ? finish(OUTCOME_PASS_OTHER, XDP_PASS) : 0;
}

/* prepare makes the headers readable, or returns the frame's result. It is a global function, so that the verifier
 * walks the code after it once and not for each of its branches. Read ctx->data only after calling it. */
__noinline int prepare(struct context *ctx)
{
	int ended = has_tag(ctx) ? untag(ctx) : 0;
	__u64 linear;

	if (ended)
		return ended;

	linear = (void *)(long)ctx->data_end - (void *)(long)ctx->data;
	MERGE(linear);

	/* SCTP's GSO packets show their headers, and a pull would cut their first segment in two. */
	if (linear < LINEAR_HEADERS && linear < ctx->len && !shows_tcp(ctx) && segment_size(ctx) != SEGMENTS_VARY)
		pull(ctx, LINEAR_HEADERS);

	return 0;
}

/* arrival_interface returns the interface that rules and routes name for the frame. */
static __always_inline __u32 arrival_interface(struct context *ctx, const struct control *k)
{
	return ingress_ifindex_of(ctx);
}

/* enter records the packet's interface. It returns 0, or the result of finish if the frame goes no further. */
static __always_inline int enter(struct context *ctx, struct packet *p)
{
	p->in = ingress_ifindex_of(ctx);
	return prepare(ctx);
}

static __always_inline int check_buffers(struct context *ctx, enum parsed parsed, const struct packet *p)
{
	return 0; /* prepare has pulled the headers */
}

#else

/* interface_of maps a bond's port to the bond, which is what rules and routes name. Other devices map to themselves.
 * It also copies the bond's MAC to the port's row, which the short path reads. */
static __always_inline __u32 interface_of(__u32 device)
{
	__u32 interface = interface_of_port(device);
	__u64 *bond_mac, *port_mac;

	if (!interface)
		return device;

	bond_mac = bpf_map_lookup_elem(&ingress_macs, &interface);
	port_mac = bpf_map_lookup_elem(&ingress_macs, &device);
	if (bond_mac && port_mac && READ(*port_mac) != READ(*bond_mac))
		WRITE(*port_mac, READ(*bond_mac));

	return interface;
}

/* interface_of_frame returns the frame's VLAN, or else the interface of its port. */
__noinline __u32 interface_of_frame(struct context *ctx)
{
	return removed_vlan(control()) ?: interface_of(ingress_ifindex_of(ctx));
}

static __always_inline __u32 arrival_interface(struct context *ctx, const struct control *k)
{
	if (!k || likely(!(READ(k->uses) & (USES_BONDS | USES_TRUNKS))))
		return ingress_ifindex_of(ctx);
	return interface_of_frame(ctx);
}

static __always_inline int enter(struct context *ctx, struct packet *p)
{
	void *data = (void *)(long)ctx->data;

	p->in = arrival_interface(ctx, control());
	if (data + ETH_HLEN <= (void *)(long)ctx->data_end && is_handed_over(data))
		return finish(OUTCOME_DROP_FORGED, XDP_DROP);
	return 0;
}

/* leave_split_frame returns 0 if the first buffer has all that the stages read directly. Otherwise it returns the
 * frame's result. mlx5 leaves that buffer empty at a large MTU, so even the Ethernet header may be elsewhere. */
__noinline int leave_split_frame(struct context *ctx)
{
	__u64 linear = (void *)(long)ctx->data_end - (void *)(long)ctx->data;
	struct {
		__u16 before; /* aligns the note, as the stack requires */
		struct ethhdr eth;
	} __attribute__((aligned(8))) h;

	MERGE(linear);
	if (linear >= LINEAR_HEADERS || linear >= frame_length(ctx) || read_frame(ctx, 0, &h.eth, sizeof(h.eth)))
		return 0;
	if (is_handed_over(&h.eth))
		return finish(OUTCOME_DROP_FORGED, XDP_DROP);
	if (!has_flow4(h.eth.h_proto) && h.eth.h_proto != bpf_htons(ETH_P_IPV6))
		return finish(OUTCOME_PASS_OTHER, XDP_PASS);

	issue_receipt(ctx, false);
	return LEFT_TO_TC;
}

/* check_buffers returns 0 if XDP can go on with a frame that it has tried to parse, and otherwise the frame's result. */
static __always_inline int check_buffers(struct context *ctx, enum parsed parsed, const struct packet *p)
{
	__u64 linear = (void *)(long)ctx->data_end - (void *)(long)ctx->data;

	MERGE(linear);
	if (likely(parsed == PARSED_TRANSPORT && ETH_HLEN + p->length <= linear))
		return 0;
	return leave_split_frame(ctx);
}

#endif
