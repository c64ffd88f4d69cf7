/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* GSO packets that can't leave whole in a tunnel. BPF can't ask GSO for a tunnel checksum in each segment, and an outer
 * header can't describe more than 64 KB.
 *
 * Such a packet takes a detour through lo, with its outer headers on. lo has no offloads for tunnels, so the kernel
 * cuts the packet up there. At lo's ingress each segment gets its checksum and goes on to the next hop. */
#pragma once

#include "forward/leave.h"
#include "tunnel/outer.h"

#define DETOUR_MARK 0xd80e /* 0e:d8 on the wire */
#define DETOUR_TIME 100	   /* ms: several ticks of the clock */

/* The source MAC of a frame on the detour. Its destination MAC is the hop's. */
struct detour {
	__u16 mark;
	__u8 row;    /* of the hop's device: the lowest byte */
	__u8 to_sum; /* TUNNEL_GUE or TUNNEL_GRE, if that checksum is still to be made; else 0 */
	__u8 inner;  /* family of the packet inside */
	__u8 high_row;
};

/* leaves_whole reports whether a GSO packet can enter the tunnel unsegmented. UDP in GUE could on a wire. But over
 * veth, a real server that unpacks it with BPF can't remove the tunnel's offload, and its kernel then loses the
 * datagrams. */
static __always_inline bool leaves_whole(struct context *ctx, const struct packet *p, __u32 tunnel)
{
	if (TUNNEL_TYPE(tunnel) == TUNNEL_GUE && p->protocol == IPPROTO_UDP)
		return false;
	return !has_checksum(tunnel) && frame_length(ctx) <= ETH_HLEN + LONGEST_PACKET;
}

/* takes_detour reports whether a packet goes through lo. For a while the packets that follow on this CPU do too, or they
 * would overtake its segments. */
static __always_inline bool takes_detour(struct context *ctx, struct scratch *s, __u32 tunnel, __u32 now)
{
	if (!AT_TC)
		return false;
	if (segment_size(ctx) && !leaves_whole(ctx, &s->packet, tunnel))
		s->detoured = now;
	return now - s->detoured < DETOUR_TIME;
}

/* begin_detour redirects the packet to lo. It counts the packet once for all its segments. */
static __always_inline int begin_detour(struct context *ctx, const struct scratch *s, __u32 tunnel, __u64 hop)
{
	void *data = (void *)(long)ctx->data;

	if (data + ETH_HLEN > (void *)(long)ctx->data_end)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	put_macs(data, hop, 0);
	*(struct detour *)(data + ETH_ALEN) = (struct detour){
		.mark = DETOUR_MARK,
		.row = HOP_DEVICE(hop),
		.high_row = HOP_DEVICE(hop) >> 8,
		.to_sum = segment_size(ctx) && has_checksum(tunnel) ? TUNNEL_TYPE(tunnel) : 0,
		.inner = s->packet.family,
	};
	return finish(is_repeated_question(hop) ? OUTCOME_ANSWER_ASK_NEIGHBOUR : s->outcome,
		      bpf_redirect(LOOPBACK_IFINDEX, 0));
}

#ifdef HOOK_TC

/* sum_segment returns the sum of the packet at an offset, or a negative number. */
static __always_inline __s64 sum_segment(struct __sk_buff *skb, __u32 at, __u8 family)
{
	struct ipv6hdr v6;
	struct iphdr v4;
	__s64 extensions;

	if (family == FAMILY_V4)
		return read_frame(skb, at, &v4, sizeof(v4)) ?: sum_whole4(&v4);

	extensions = sum_extensions(skb, at);
	if (extensions < 0)
		return extensions;

	return read_frame(skb, at, &v6, sizeof(v6)) ?: sum_whole6(&v6) + extensions;
}

static __always_inline bool sum_gre(struct __sk_buff *skb, __u32 at, __u8 inner)
{
	__s64 sum = sum_segment(skb, at + GRE_HEADER + GRE_CHECKSUM, inner);
	__sum16 check;
	__be32 gre;

	if (sum < 0 || read_frame(skb, at, &gre, sizeof(gre)))
		return false;
	check = fold(sum + gre);
	return !bpf_skb_store_bytes(skb, at + GRE_HEADER, &check, sizeof(check), 0);
}

/* sum_gue computes a segment's GUE checksum. In both families the outer header ends with its addresses, which are
 * addresses bytes long. */
static __always_inline bool sum_gue(struct __sk_buff *skb, __u32 at, const __u32 addresses, __u8 inner)
{
	__s64 sum = sum_segment(skb, at + sizeof(struct gue), inner);
	union addr pseudo[2] = {};
	struct gue gue;
	__sum16 check;

	if (sum < 0 || read_frame(skb, at - addresses, pseudo, addresses) || read_frame(skb, at, &gue, sizeof(gue)))
		return false;
	check = gue_checksum(&gue, sum_addr(&pseudo[0]) + sum_addr(&pseudo[1]), sum);
	return !bpf_skb_store_bytes(skb, at + offsetof(struct udphdr, check), &check, sizeof(check), 0);
}

static __always_inline bool sum_tunnel(struct __sk_buff *skb, const struct detour *note)
{
	bool v4 = skb->protocol == bpf_htons(ETH_P_IP);
	__u32 at = ETH_HLEN + (v4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr));

	switch (note->to_sum) {
	case TUNNEL_GUE:
		return sum_gue(skb, at, 2 * (v4 ? sizeof(__be32) : sizeof(union addr)), note->inner);
	case TUNNEL_GRE:
		return sum_gre(skb, at, note->inner);
	default:
		return true;
	}
}

/* end_detour sends a segment on, and passes all else that lo carries. */
static __always_inline int end_detour(struct __sk_buff *skb)
{
	void *data = (void *)(long)skb->data;
	struct detour note;
	struct device *d;
	__u32 macs[3];
	int verdict;

	if (data + ETH_HLEN > (void *)(long)skb->data_end)
		return XDP_PASS;

	note = *(struct detour *)(data + ETH_ALEN);
	d = note.mark == DETOUR_MARK ? device_at(note.high_row << 8 | note.row) : NULL;
	if (!d)
		return XDP_PASS;

	verdict = transmit(skb, macs, d, mac_word(data), 0);
	if (sum_tunnel(skb, &note) && !bpf_skb_store_bytes(skb, 0, macs, sizeof(macs), 0))
		return verdict;

	finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return XDP_DROP;
}

#endif
