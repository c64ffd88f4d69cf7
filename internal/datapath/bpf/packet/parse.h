/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The frame's headers, read once. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "packet/chain.h"
#include "packet/sctp.h"

enum parsed {
	PARSED_TRANSPORT, /* TCP, UDP or SCTP; struct packet lacks only the hash and what note_chunk adds */
	PARSED_ICMP,
	PARSED_CHAIN, /* a fragment, or options: only the fixed header is read, and parse_chain goes on */
	PARSED_LATER_FRAGMENT,
	PARSED_REFUSED, /* it may be for a service, but has a source route or headers that we can't read */
	PARSED_SPLIT,   /* the transport's header lies beyond the first buffer */
	PARSED_ARP,
	PARSED_OTHER,
	PARSED_PROTOCOL,
	PARSED_MALFORMED,
};

/* The flags byte of a TCP header (RFC 9293, Section 3.1). */
#define TCP_FIN 0x01
#define TCP_SYN 0x02
#define TCP_RST 0x04
#define TCP_ACK 0x10
#define TCP_FLAGS_OFFSET 13

/* Addresses are written in the halves in which they are compared: a load that spans two stores waits
 * for both to reach the cache. */
static __always_inline void set_v4(union addr *a, __be32 v4)
{
	a->half[0] = 0;
	a->half[1] = bpf_htonl(0xffff) | (__u64)v4 << 32;
}

static __always_inline void set_v6(union addr *a, const struct in6_addr *v6)
{
	const __u64 *half = (const __u64 *)v6;

	a->half[0] = half[0];
	a->half[1] = half[1];
}

/* note_tcp_flags derives the packet's event from its TCP flags, with ip_vs's priority: RST, SYN, FIN, ACK. */
static __always_inline void note_tcp_flags(struct packet *p, __u8 flags)
{
	p->event = EVENT_ACK;
	if ((flags & (TCP_RST | TCP_SYN | TCP_FIN | TCP_ACK)) == TCP_ACK)
		return; /* the common case */

	if (flags & TCP_RST)
		p->event = EVENT_RST, p->flags |= PACKET_RST;
	else if (flags & TCP_SYN)
		p->event = EVENT_SYN;
	else if (flags & TCP_FIN)
		p->event = EVENT_FIN;
	else if (flags & TCP_ACK)
		p->event = EVENT_ACK;
	else
		p->event = EVENT_NONE;

	if (flags & TCP_SYN)
		p->flags |= flags & TCP_ACK ? PACKET_SYN : PACKET_SYN | PACKET_OPENS;
}

static __always_inline enum parsed parse_tcp(void *transport, void *end, struct packet *p)
{
	struct tcphdr *tcp = transport;

	if ((void *)(tcp + 1) > end)
		return PARSED_MALFORMED;
	p->sport = tcp->source;
	p->dport = tcp->dest;
	note_tcp_flags(p, ((__u8 *)tcp)[TCP_FLAGS_OFFSET]);
	return PARSED_TRANSPORT;
}

/* parse_udp also reads SCTP, whose header begins with the ports too. */
static __always_inline enum parsed parse_udp(void *transport, void *end, struct packet *p)
{
	struct udphdr *udp = transport;

	if ((void *)(udp + 1) > end)
		return PARSED_MALFORMED;
	p->sport = udp->source;
	p->dport = udp->dest;
	p->event = EVENT_NONE;
	return PARSED_TRANSPORT;
}

/* transport_header returns the bytes that parse_transport reads. */
static __always_inline __u32 transport_header(const struct packet *p)
{
	return p->protocol == IPPROTO_TCP ? sizeof(struct tcphdr) : sizeof(struct udphdr);
}

static __always_inline enum parsed parse_transport(void *transport, void *end, struct packet *p)
{
	if (ETH_HLEN + p->length < p->transport + transport_header(p))
		return PARSED_MALFORMED; /* what follows is the frame's padding */
	if (p->protocol == IPPROTO_TCP)
		return parse_tcp(transport, end, p);
	if (p->protocol == IPPROTO_SCTP && transport_length(p) < sizeof(struct sctp_header) + sizeof(struct sctp_chunk))
		return PARSED_MALFORMED;
	return parse_udp(transport, end, p);
}

/* A frame in several buffers shows only its first between data and end. */
static __always_inline bool frame_holds(struct context *ctx, void *data, void *end, __u32 length)
{
	return length + ETH_HLEN <= end - data || length + ETH_HLEN <= frame_length(ctx);
}

#define V4_WITHOUT_OPTIONS 0x45 /* version and header length, RFC 791, Section 3.1 */

static __always_inline enum parsed parse_v4(struct context *ctx, void *data, void *end,
					    struct packet *p)
{
	struct iphdr *ip = data + ETH_HLEN;
	__u16 fragment;

	if ((void *)(ip + 1) > end)
		return PARSED_MALFORMED;
	if (ip->version != 4 || ip->ihl < 5)
		return PARSED_MALFORMED;
	if (!is_transport(ip->protocol) && ip->protocol != IPPROTO_ICMP)
		return PARSED_PROTOCOL;

	p->length = bpf_ntohs(ip->tot_len);
	if (!p->length && segment_size(ctx))
		p->length = frame_length(ctx) - ETH_HLEN; /* BIG TCP: too long for the field */
	if (p->length < sizeof(*ip) || !frame_holds(ctx, data, end, p->length))
		return PARSED_MALFORMED;

	set_v4(&p->source, ip->saddr);
	set_v4(&p->destination, ip->daddr);
	p->family = FAMILY_V4;
	p->protocol = ip->protocol;
	p->hops = ip->ttl;
	p->transport = ETH_HLEN + sizeof(*ip);
	fragment = bpf_ntohs(ip->frag_off);
	if (fragment & (IP_MORE_FRAGMENTS | IP_OFFSET) || *(__u8 *)ip != V4_WITHOUT_OPTIONS)
		return PARSED_CHAIN;
	if (p->protocol == IPPROTO_ICMP)
		return PARSED_ICMP;

	return parse_transport(ip + 1, end, p);
}

/* has_jumbo_header reports whether TCP follows a hop-by-hop header with only the length in it (RFC 2675, Section 2).
 * BIG TCP gives that to GSO packets of over 64 KB, and the kernel takes it off before it cuts them up. */
static __always_inline bool has_jumbo_header(struct context *ctx, const struct ipv6hdr *ip, void *end)
{
	const __be32 *header = (const void *)(ip + 1);

	return segment_size(ctx) && ip->nexthdr == IPPROTO_HOPOPTS && !ip->payload_len &&
	       (void *)(header + 1) <= end && *header == bpf_htonl(IPPROTO_TCP << 24 | IPV6_TLV_JUMBO << 8 | 4);
}

static __always_inline enum parsed parse_v6(struct context *ctx, void *data, void *end,
					    struct packet *p)
{
	struct ipv6hdr *ip = data + ETH_HLEN;

	if ((void *)(ip + 1) > end || ip->version != 6)
		return PARSED_MALFORMED;
	if (!is_transport(ip->nexthdr) && ip->nexthdr != IPPROTO_ICMPV6 && !is_extension(ip->nexthdr))
		return PARSED_PROTOCOL;

	p->length = bpf_ntohs(ip->payload_len) + sizeof(*ip);
	if (!ip->payload_len && segment_size(ctx))
		p->length = frame_length(ctx) - ETH_HLEN; /* BIG TCP */
	if (!frame_holds(ctx, data, end, p->length))
		return PARSED_MALFORMED;

	set_v6(&p->source, &ip->saddr);
	set_v6(&p->destination, &ip->daddr);
	p->family = FAMILY_V6;
	p->protocol = ip->nexthdr;
	p->hops = ip->hop_limit;
	p->transport = ETH_HLEN + sizeof(*ip);

	if (has_jumbo_header(ctx, ip, end)) {
		p->protocol = IPPROTO_TCP;
		p->transport += JUMBO_HEADER;
		return parse_transport((void *)(ip + 1) + JUMBO_HEADER, end, p);
	}

	if (is_extension(p->protocol))
		return PARSED_CHAIN;
	if (p->protocol == IPPROTO_ICMPV6)
		return PARSED_ICMP;

	return parse_transport(ip + 1, end, p);
}

static __always_inline enum parsed parse(struct context *ctx, struct packet *p)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	__u16 type;

	if (data + ETH_HLEN > end)
		return PARSED_OTHER;

	p->mac = *(__u64 *)data & MAC_BITS;
	type = *(__be16 *)(data + 2 * ETH_ALEN); /* struct ethhdr is packed: it is read by bytes */
	if (type == bpf_htons(ETH_P_IP))
		return parse_v4(ctx, data, end, p);
	if (type == bpf_htons(ETH_P_IPV6))
		return parse_v6(ctx, data, end, p);
	if (type == bpf_htons(ETH_P_ARP))
		return PARSED_ARP;

	return PARSED_OTHER;
}

/* is_jumbo is has_jumbo_header for a parsed packet. */
static __always_inline bool is_jumbo(struct context *ctx, const struct packet *p)
{
	struct ipv6hdr *ip = frame_at(ctx, ETH_HLEN);
	void *end = (void *)(long)ctx->data_end;

	if (p->family != FAMILY_V6 || p->transport != ETH_HLEN + sizeof(*ip) + JUMBO_HEADER)
		return false;
	return (void *)(ip + 1) <= end && has_jumbo_header(ctx, ip, end);
}

/* wire_length returns the bytes of the largest IP packet that goes out on a wire: of a GSO packet, one segment's. */
static __always_inline __u32 wire_length(struct context *ctx, const struct packet *p)
{
	__u32 header = sizeof(struct udphdr);
	__u8 offset = 0;

	if (!segment_size(ctx))
		return p->length;
	if (segment_size(ctx) == SEGMENTS_VARY)
		return 0; /* if they are too large, the sender learns it from a retransmission, which is a single packet */

	if (p->protocol == IPPROTO_TCP) {
		read_frame(ctx, p->transport + TCP_FLAGS_OFFSET - 1, &offset, sizeof(offset));
		header = (offset >> 4) * 4;
	}

	if (is_jumbo(ctx, p))
		header -= JUMBO_HEADER; /* the segments have none */

	return p->transport - ETH_HLEN + header + segment_size(ctx);
}
