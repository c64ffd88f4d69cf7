/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Changing a packet's TTL, addresses and ports, with their checksums. */
#pragma once

#include <stddef.h>

#include "packet/checksum.h"
#include "packet/packet.h"
#include "forward/sctp_port.h"

/* lower_ttl decrements the TTL or hop limit of a frame whose IP header the caller has checked. */
static __always_inline void lower_ttl(struct context *ctx, void *frame, __u8 family)
{
	struct ipv6hdr *v6 = frame + ETH_HLEN;
	struct iphdr *v4 = frame + ETH_HLEN;
	__u32 check;

	if (family != FAMILY_V4) {
		v6->hop_limit--;
		update_skb_csum(ctx, bpf_htons(0xffff - 1)); /* IPv6 has no header checksum to make up for it */
		return;
	}

	v4->ttl--;

	/* The TTL is the high byte of its 16-bit word, so the checksum grows by 0x100, with end-around carry (RFC 1141). */
	check = v4->check + bpf_htons(0x100);
	v4->check = check + (check >= 0xffff);
}

/* decrement_ttl decrements the TTL or hop limit. It returns false if the header is truncated. */
static __always_inline bool decrement_ttl(struct context *ctx, __u8 family)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;

	if (family == FAMILY_V4) {
		if (data + ETH_HLEN + sizeof(struct iphdr) > end)
			return false;
		lower_ttl(ctx, data, FAMILY_V4);
	} else {
		if (data + ETH_HLEN + sizeof(struct ipv6hdr) > end)
			return false;
		lower_ttl(ctx, data, FAMILY_V6);
	}

	return true;
}

/* check_at returns the offset of the transport's checksum. */
static __always_inline __u32 check_at(const struct packet *p)
{
	return p->transport + (p->protocol == IPPROTO_TCP ? offsetof(struct tcphdr, check) :
							     offsetof(struct udphdr, check));
}

#ifndef HOOK_TC

/* fix_transport replaces one port and updates the checksum. gain is the change caused by the new address. */
static __always_inline bool fix_transport(struct context *ctx, void *transport, const struct packet *p,
					  bool source, __be16 port, __u64 gain)
{
	void *end = (void *)(long)ctx->data_end;
	struct udphdr *udp = transport; /* the ports lie as in TCP */
	struct tcphdr *tcp = transport;
	__be16 *at = source ? &udp->source : &udp->dest;

	if ((void *)(udp + 1) > end)
		return false;

	gain += replaced16(*at, port);
	*at = port;

	if (p->protocol == IPPROTO_TCP) {
		if ((void *)(tcp + 1) > end)
			return false;
		tcp->check = adjusted(tcp->check, gain);
	} else if (udp->check) { /* a checksum of 0 means none, and stays 0 (RFC 768) */
		udp->check = adjusted(udp->check, gain) ?: 0xffff;
	}

	return true;
}

#else

/* At TC the checksum may be left to the next device. Then the field holds the sum of the pseudo-header, which has
 * the addresses but not the ports. Only the helper knows, so it gets the two changes one by one. */
static __always_inline bool fix_transport(struct context *ctx, void *transport, const struct packet *p,
					  bool source, __be16 port, __u64 gain)
{
	__u64 flags = p->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	struct udphdr *udp = transport;
	__be16 *at = source ? &udp->source : &udp->dest;
	__be16 was;

	if ((void *)(udp + 1) > (void *)(long)ctx->data_end)
		return false;

	was = *at;
	*at = port;

	if (p->protocol == IPPROTO_UDP && !udp->check) {
		update_skb_csum(ctx, replaced16(was, port));
		return true;
	}

	if (bpf_l4_csum_replace(ctx, check_at(p), 0, fold32(gain), flags | BPF_F_PSEUDO_HDR))
		return false;

	return was == port || !bpf_l4_csum_replace(ctx, check_at(p), was, port, flags | sizeof(port));
}

#endif

/* replace_addr rewrites the source or destination in the IP header, and sets *gain to the change for the TCP or UDP
 * checksum. */
static __always_inline bool replace_addr(struct context *ctx, const struct packet *p, bool source,
					 const union addr *to, __u64 *gain)
{
	const union addr *from = source ? &p->source : &p->destination;
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;

	if (p->family == FAMILY_V4) {
		struct iphdr *ip = data + ETH_HLEN;

		if ((void *)(ip + 1) > end)
			return false;
		*gain = replaced32(from->word[3], to->word[3]);
		*(source ? &ip->saddr : &ip->daddr) = to->word[3];
		ip->check = adjusted(ip->check, *gain);
	} else {
		struct ipv6hdr *ip = data + ETH_HLEN;

		if ((void *)(ip + 1) > end)
			return false;
		*gain = replaced_addr(from, to);
		__builtin_memcpy(source ? &ip->saddr : &ip->daddr, to, sizeof(*to));
		update_skb_csum(ctx, fold32(*gain));
	}

	return true;
}

/* translate_summed is translate for TCP and UDP. */
static __always_inline bool translate_summed(struct context *ctx, const struct packet *p, bool source,
					     const union addr *to, __be16 port)
{
	__u64 gain;

	return replace_addr(ctx, p, source, to, &gain) &&
	       fix_transport(ctx, frame_at(ctx, p->transport), p, source, port, gain);
}

/* translate rewrites the source or destination address and port of the packet. */
static __always_inline bool translate(struct context *ctx, const struct packet *p, bool source,
				      const union addr *to, __be16 port)
{
	__u64 unused;

	if (likely(p->protocol != IPPROTO_SCTP))
		return translate_summed(ctx, p, source, to, port);
	return replace_addr(ctx, p, source, to, &unused) && set_sctp_port(ctx, p, source, port);
}
