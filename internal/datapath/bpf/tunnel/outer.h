/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A tunnel's outer headers: IP in IP (RFC 2003, RFC 2473, RFC 4213), GUE version 0
 * (draft-ietf-intarea-gue-09, Section 3) or GRE (RFC 2784), in the bytes that ip_vs sends. */
#pragma once

#include "packet/protocol.h"
#include "forward/resize.h"
#include "packet/sum.h"

#define LONGEST_PACKET 0xffff /* bytes: RFC 791, Section 3.1 */
#define TUNNEL_PORTS 0xc000 /* GUE's source ports: the dynamic ones (RFC 6335, Section 6) */

/* shim_size returns the bytes between the outer IP header and the packet. */
static __always_inline __u32 shim_size(__u32 tunnel)
{
	switch (TUNNEL_TYPE(tunnel)) {
	case TUNNEL_GUE:
		return sizeof(struct udphdr) + GUE_HEADER;
	case TUNNEL_GRE:
		return TUNNEL_FLAGS(tunnel) & TUNNEL_FLAG_CHECKSUM ? GRE_HEADER + GRE_CHECKSUM : GRE_HEADER;
	default:
		return 0;
	}
}

/* What the outer header takes over from the packet, and what a tunnel's checksum needs of it. */
struct inner {
	__u64 sum; /* the sum of its bytes; 0 if the tunnel has no checksum */
	__u32 length;
	__u32 size; /* bytes of outer headers */
	__u8 protocol; /* as the outer header names it */
	__u8 class; /* TOS or traffic class, with ECN */
	__u8 hops;
	bool dont_fragment;
};

static __always_inline bool has_checksum(__u32 tunnel)
{
	switch (TUNNEL_TYPE(tunnel)) {
	case TUNNEL_GUE: /* ip_vs computes the UDP checksum for remote checksum offload too */
		return TUNNEL_FLAGS(tunnel) & (TUNNEL_FLAG_CHECKSUM | TUNNEL_FLAG_REMOTE_CHECKSUM);
	case TUNNEL_GRE:
		return TUNNEL_FLAGS(tunnel) & TUNNEL_FLAG_CHECKSUM;
	default:
		return false;
	}
}

/* discovers_path reports whether path MTU discovery applies. Without pmtu_disc, a tunnelled IPv4 packet is sent
 * without DF, as large as the next hop allows, and routers on the way may fragment it. */
static __always_inline bool discovers_path(__u8 family)
{
	struct control *k = control();

	return family == FAMILY_V6 || (k && tuned(k, TUNE_PMTU_DISC));
}

static __always_inline bool read_inner_header(struct context *ctx, const struct scratch *s, __u32 tunnel,
					struct inner *in)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	__s64 sum = 0;

	if (has_checksum(tunnel))
		sum = sum_packet(ctx, s);
	if (sum < 0)
		return false;

	in->sum = sum;
	in->length = s->packet.length;

	if (s->packet.family == FAMILY_V4) {
		struct iphdr *ip = data + ETH_HLEN;

		if ((void *)(ip + 1) > end)
			return false;
		in->protocol = IPPROTO_IPIP;
		in->class = ip->tos;
		in->hops = ip->ttl;
		in->dont_fragment = ip->frag_off & bpf_htons(IP_DONT_FRAGMENT) && discovers_path(s->packet.family);
	} else {
		struct ipv6hdr *ip = data + ETH_HLEN;

		if ((void *)(ip + 1) > end)
			return false;
		in->protocol = IPPROTO_IPV6;
		in->class = bpf_ntohl(*(__be32 *)ip) >> 20;
		in->hops = ip->hop_limit;
		in->dont_fragment = false;
	}

	/* The tunnel starts without congestion experienced (RFC 3168, Section 9.1.1: full functionality). */
	if ((in->class & ECN_MASK) == ECN_CE)
		in->class = (in->class & ~ECN_MASK) | ECN_ECT0;

	return true;
}

static __always_inline __u8 outer_protocol(__u32 tunnel, const struct inner *in)
{
	switch (TUNNEL_TYPE(tunnel)) {
	case TUNNEL_GUE:
		return IPPROTO_UDP;
	case TUNNEL_GRE:
		return IPPROTO_GRE;
	default:
		return in->protocol;
	}
}

/* length_field returns 0 for a GSO packet that is too long for the field, as BIG TCP does. */
static __always_inline __u32 length_field(__u32 length)
{
	return AT_TC && length > LONGEST_PACKET ? 0 : length;
}

/* put_outer4 writes the outer IPv4 header, and sets *pseudo to the sum of its addresses, for the UDP checksum. */
static __always_inline bool put_outer4(struct context *ctx, const struct dest *d, __u32 tunnel,
				       const struct inner *in, __u64 *pseudo)
{
	void *data = (void *)(long)ctx->data;
	struct ethhdr *eth = data;
	struct iphdr *ip = (void *)(eth + 1);
	__be32 *word = (void *)ip;

	/* A packet that may be fragmented needs an identification (RFC 6864, Section 4). */
	__u32 id = in->dont_fragment ? 0 : bpf_get_prandom_u32() << 16;

	if ((void *)(ip + 1) > (void *)(long)ctx->data_end)
		return false;

	eth->h_proto = bpf_htons(ETH_P_IP);
	word[0] = bpf_htonl(0x45000000 | (__u32)in->class << 16 | length_field(in->length + in->size));
	word[1] = bpf_htonl(id | (in->dont_fragment ? IP_DONT_FRAGMENT : 0));
	word[2] = bpf_htonl((__u32)in->hops << 24 | (__u32)outer_protocol(tunnel, in) << 16);
	word[3] = d->source.word[3];
	word[4] = d->addr.word[3];
	*pseudo = (__u64)word[3] + word[4];
	ip->check = fold(*pseudo + word[0] + word[1] + word[2]);
	return true;
}

static __always_inline __u64 sum_addr(const union addr *a)
{
	return (__u64)a->word[0] + a->word[1] + a->word[2] + a->word[3];
}

static __always_inline bool put_outer6(struct context *ctx, const struct dest *d, __u32 tunnel,
				       const struct inner *in, __u64 *pseudo)
{
	void *data = (void *)(long)ctx->data;
	struct ethhdr *eth = data;
	struct ipv6hdr *ip = (void *)(eth + 1);
	__be32 *word = (void *)ip;

	if ((void *)(ip + 1) > (void *)(long)ctx->data_end)
		return false;

	eth->h_proto = bpf_htons(ETH_P_IPV6);
	word[0] = bpf_htonl(0x60000000 | (__u32)in->class << 20);
	word[1] = bpf_htonl(length_field(in->length + in->size - sizeof(*ip)) << 16 |
			    (__u32)outer_protocol(tunnel, in) << 8 | in->hops);
	__builtin_memcpy(&ip->saddr, &d->source, sizeof(d->source));
	__builtin_memcpy(&ip->daddr, &d->addr, sizeof(d->addr));
	*pseudo = sum_addr(&d->source) + sum_addr(&d->addr);
	return true;
}

struct gue {
	struct udphdr udp;
	__be32 header; /* version, type and header length 0, the protocol, no flags */
};

/* gue_checksum computes the UDP checksum from the sums of the outer addresses and of the inner packet. */
static __always_inline __sum16 gue_checksum(const struct gue *g, __u64 addresses, __u64 inner)
{
	__u64 pseudo = addresses + bpf_htons(IPPROTO_UDP) + g->udp.len;

	return fold(pseudo + g->udp.source + g->udp.dest + g->udp.len + g->header + inner) ?: 0xffff;
}

/* put_gue takes the source port from the flow. It never sends the option of remote checksum offload: the inner
 * checksum is made on this host, which every receiver accepts. */
static __always_inline bool put_gue(struct context *ctx, struct gue *g, __u32 tunnel, __u64 hash,
				    const struct inner *in, __u64 pseudo)
{
	if ((void *)(g + 1) > (void *)(long)ctx->data_end)
		return false;
	g->udp.source = bpf_htons(TUNNEL_PORTS | (hash >> 32 & 0x3fff));
	g->udp.dest = bpf_htons(TUNNEL_PORT(tunnel));
	g->udp.len = bpf_htons(length_field(in->length + sizeof(*g)));
	g->header = bpf_htonl((__u32)in->protocol << 16);
	g->udp.check = in->sum ? gue_checksum(g, pseudo, in->sum) : 0;
	return true;
}

static __always_inline bool put_gre(struct context *ctx, __be32 *gre, const struct inner *in)
{
	__u32 ether_type = in->protocol == IPPROTO_IPIP ? ETH_P_IP : ETH_P_IPV6;

	if ((void *)(gre + 1) > (void *)(long)ctx->data_end)
		return false;

	gre[0] = bpf_htonl(ether_type);
	if (!in->sum)
		return true;
	if ((void *)(gre + 2) > (void *)(long)ctx->data_end)
		return false;

	gre[0] = bpf_htonl(GRE_FLAG_CHECKSUM | ether_type);
	gre[1] = (__u16)fold(gre[0] + in->sum); /* and two bytes of zero */
	return true;
}

/* encapsulate writes the outer headers into the room in front of the packet, all but the MACs. */
static __always_inline bool encapsulate(struct context *ctx, const struct dest *d, __u32 tunnel,
					__u64 hash, const struct inner *in)
{
	bool v4 = d->rip_family == FAMILY_V4;
	__u64 pseudo;
	void *shim;

	if (v4 ? !put_outer4(ctx, d, tunnel, in, &pseudo) : !put_outer6(ctx, d, tunnel, in, &pseudo))
		return false;

	shim = (void *)(long)ctx->data + ETH_HLEN;
	shim += v4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr);

	switch (TUNNEL_TYPE(tunnel)) {
	case TUNNEL_GUE:
		return put_gue(ctx, shim, tunnel, hash, in, pseudo);
	case TUNNEL_GRE:
		return put_gre(ctx, shim, in);
	default:
		return true;
	}
}
