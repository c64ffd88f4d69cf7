/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* How TC knows whether XDP has parsed a frame that is on its way to the host. A driver may show XDP a first buffer
 * without the headers, or not run XDP at all. So XDP leaves a receipt for each frame that it passes to the host, and
 * take_from_xdp sends every frame without one down the path at TC.
 *
 * A receipt stands for a flow, because GRO merges frames between XDP and TC. If another flow overwrites it meanwhile,
 * the frame takes the path twice. A frame must not use the receipt of another that the rules treat differently. So the
 * flow includes the MAC and the VLAN, a malformed frame gets no receipt, and TC takes every frame whose ports are not in
 * their place. */
#pragma once

#include "maps/card.h"
#include "maps/vlan.h"
#include "packet/chain.h"
#include "table/entry.h"
#include "forward/hop.h"

#define RECEIPT_BITS 12
#define RECEIPT_TIME 1000 /* ms that a frame may take from XDP to TC */

struct receipt {
	__u32 flow;   /* the lower half of the flow's hash; 0: XDP leaves the flow's frame to TC */
	__u32 issued; /* clock, ms */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1 << RECEIPT_BITS);
	__type(key, __u32); /* the highest bits of the flow's hash */
	__type(value, struct receipt);
} receipts SEC(".maps"); /* programs */

/* The bytes behind the Ethernet header that name a flow. ARP is read as if it were IPv4. */
struct flow4 {
	struct iphdr ip;
	__u32 ports;
};

struct flow6 {
	struct ipv6hdr ip;
	__u32 ports;
};

static __always_inline bool has_flow4(__be16 ether_type)
{
	return ether_type == bpf_htons(ETH_P_IP) || ether_type == bpf_htons(ETH_P_ARP);
}

/* hash_flow never returns 0 in its lower half. Other protocols have no ports, and GRO may change those bytes. */
static __always_inline __u64 hash_flow(__u64 addresses, __u8 protocol, __u64 ports)
{
	return mix(addresses, (is_transport(protocol) ? ports << 8 : 0) | protocol) | 1;
}

/* link_of combines a frame's destination MAC with the interface index of its VLAN, which is 0 unless XDP reads its tags. */
static __always_inline __u64 link_of(__u64 mac, __u32 vlan)
{
	return mac ^ (mix(0, vlan) & MAC_BITS);
}

static __always_inline __u64 hash_flow4(const struct flow4 *f, __u64 link)
{
	__u64 frame = mix(hash_seed, link << 8 | f->ip.ihl);

	return hash_flow(mix(frame, (__u64)f->ip.saddr << 32 | f->ip.daddr), f->ip.protocol, f->ports);
}

static __always_inline __u64 hash_flow6(const struct flow6 *f, __u64 link)
{
	const __u64 *half = (const __u64 *)&f->ip.saddr; /* the destination follows */
	__u64 source = mix(mix(mix(hash_seed, link), half[0]), half[1]);

	return hash_flow(mix(mix(source, half[2]), half[3]), f->ip.nexthdr, f->ports);
}

static __always_inline struct receipt *receipt_at(__u64 hash)
{
	__u32 row = hash >> (64 - RECEIPT_BITS);

	return bpf_map_lookup_elem(&receipts, &row);
}

#ifdef HOOK_TC

#define NEEDS_PATH 2 /* no hash: those are odd */

/* flow_of returns the hash of a frame's flow, 0 if the path would only pass the frame on, or NEEDS_PATH if no receipt
 * can stand for it. A fragment may have one, because XDP passes none of a VIP. */
static __always_inline __u64 flow_of(struct context *ctx, __u64 link)
{
	union {
		struct flow4 v4;
		struct flow6 v6;
	} __attribute__((aligned(8))) f;

	if (has_tag(ctx))
		return has_priority_tag(ctx) ? NEEDS_PATH : 0;

	if (has_flow4(ctx->protocol)) {
		if (read_frame(ctx, ETH_HLEN, &f.v4, sizeof(f.v4)))
			return 0;
		return f.v4.ip.ihl * 4 > sizeof(f.v4.ip) ? NEEDS_PATH : hash_flow4(&f.v4, link);
	}

	if (ctx->protocol != bpf_htons(ETH_P_IPV6) || read_frame(ctx, ETH_HLEN, &f.v6, sizeof(f.v6)))
		return 0;
	if (is_extension(f.v6.ip.nexthdr) && f.v6.ip.nexthdr != IPPROTO_FRAGMENT)
		return NEEDS_PATH;

	return hash_flow6(&f.v6, link);
}

/* lacks_receipt reports whether a frame has yet to take the path. It blames the driver unless XDP has just written the
 * receipt's row: then the receipt may have been overwritten, or XDP has left the frame to TC. */
__noinline int lacks_receipt(struct context *ctx, __u64 mac)
{
	__u32 in = ingress_ifindex_of(ctx);
	__u64 hash = flow_of(ctx, link_of(mac, vlan_exit(in).word ? in : 0));
	struct receipt *r = receipt_at(hash);
	__u32 now = now_ms();
	struct card *card;

	if (!hash || !r)
		return false;
	if (hash == NEEDS_PATH)
		return true;
	if (is_within(RECEIPT_TIME, READ(r->issued), now))
		return READ(r->flow) != (__u32)hash;

	card = card_of(in);
	if (card && READ(card->missed) != now)
		WRITE(card->missed, now);

	return true;
}

static __always_inline int issue_receipt(struct context *ctx, bool parsed)
{
	return 0;
}

#else

/* flow_of is as at TC, but also returns 0 if the first buffer does not show the flow. */
static __always_inline __u64 flow_of(struct context *ctx, __u32 vlan)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	struct flow4 *v4 = data + ETH_HLEN;
	struct flow6 *v6 = data + ETH_HLEN;
	__be16 type;
	__u64 link;

	if ((void *)(v4 + 1) > end)
		return 0;

	link = link_of(mac_word(data), vlan);
	type = *(pair16 *)(data + 2 * ETH_ALEN);
	if (has_flow4(type))
		return hash_flow4(v4, link);

	return type == bpf_htons(ETH_P_IPV6) && (void *)(v6 + 1) <= end ? hash_flow6(v6, link) : 0;
}

/* issue_receipt records a frame that XDP passes, as it is then. If it is not parsed, TC takes it. */
__noinline int issue_receipt(struct context *ctx, bool parsed)
{
	__u64 hash = flow_of(ctx, removed_vlan(control()));
	struct receipt *r = receipt_at(hash);
	__u32 flow = parsed ? hash : 0;
	__u32 now = now_ms();

	if (!hash || !r)
		return 0;

	if (READ(r->flow) != flow || READ(r->issued) != now) { /* CPUs share the line for as long as nobody writes it */
		WRITE(r->flow, flow);
		WRITE(r->issued, now);
	}

	return 0;
}

#endif
