/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* ICMP errors of NAT64 connections (RFC 7915, Sections 4.2 and 5.2). An error is built anew in the other family. It quotes
 * an IP header and the 64 bits after it, which have the ports and TCP's sequence number. */
#pragma once

#include "icmp/make_error.h"
#include "fullnat/nat64.h"

#define QUOTED_TRANSPORT 8 /* bytes */

#define ICMP_PROTOCOL_UNREACH 2
#define ICMP_HOST_PROHIBITED 10
#define ICMP_PROHIBITED_CODES (1 << 9 | 1 << 10 | 1 << 13 | 1 << 15)
#define ICMP_NO_ROUTE_CODES (1 << 0 | 1 << 1 | 1 << 5 | 1 << 6 | 1 << 7 | 1 << 8 | 1 << 11 | 1 << 12)
#define ICMPV6_PROHIBITED 1
#define ICMPV6_UNKNOWN_NEXT_HEADER 1

struct error4 {
	struct iphdr ip;
	struct icmp_error icmp;
	struct iphdr quoted;
	__u32 ports;
	__u32 rest;
};

struct error6 {
	struct ipv6hdr ip;
	struct icmp_error icmp;
	struct ipv6hdr quoted;
	__u32 ports;
	__u32 rest;
};

/* icmp_to_six translates an error's header. The type is 0 if the client has no use for it: a parameter problem is about
 * a header that the client did not write. */
static __always_inline struct icmp_error icmp_to_six(struct icmp_error e)
{
	__u32 code = e.code < 16 ? 1 << e.code : 0;

	if (e.type == ICMP_TIME_EXCEEDED)
		return (struct icmp_error){ .type = ICMPV6_TIME_EXCEED, .code = e.code };
	if (e.type != ICMP_DEST_UNREACH)
		return (struct icmp_error){};
	if (e.code == ICMP_FRAG_NEEDED)
		return (struct icmp_error){ .type = ICMPV6_PKT_TOOBIG, .mtu6 = bpf_htonl(mtu_for_client(bpf_ntohs(e.mtu4))) };
	if (e.code == ICMP_PROTOCOL_UNREACH)
		return (struct icmp_error){ .type = ICMPV6_PARAMPROB, .code = ICMPV6_UNKNOWN_NEXT_HEADER,
					    .mtu6 = bpf_htonl(offsetof(struct ipv6hdr, nexthdr)) };
	if (e.code == ICMP_PORT_UNREACH)
		return (struct icmp_error){ .type = ICMPV6_DEST_UNREACH, .code = ICMPV6_PORT_UNREACH };
	if (code & ICMP_PROHIBITED_CODES)
		return (struct icmp_error){ .type = ICMPV6_DEST_UNREACH, .code = ICMPV6_PROHIBITED };

	return (struct icmp_error){ .type = code & ICMP_NO_ROUTE_CODES ? ICMPV6_DEST_UNREACH : 0 };
}

/* icmp_to_four is icmp_to_six for the other direction. */
static __always_inline struct icmp_error icmp_to_four(struct icmp_error e, __u8 protocol)
{
	struct icmp_error to = { .type = ICMP_DEST_UNREACH };

	if (e.type == ICMPV6_TIME_EXCEED)
		return (struct icmp_error){ .type = ICMP_TIME_EXCEEDED, .code = e.code };

	if (e.type == ICMPV6_PKT_TOOBIG) {
		to.code = ICMP_FRAG_NEEDED;
		to.mtu4 = bpf_htons(mtu_for_server(bpf_ntohl(e.mtu6), protocol));
	} else if (e.type == ICMPV6_PARAMPROB && e.code == ICMPV6_UNKNOWN_NEXT_HEADER) {
		to.code = ICMP_PROTOCOL_UNREACH;
	} else if (e.type != ICMPV6_DEST_UNREACH || e.code > ICMPV6_PORT_UNREACH) {
		to.type = 0;
	} else if (e.code == ICMPV6_PORT_UNREACH) {
		to.code = ICMP_PORT_UNREACH;
	} else {
		to.code = e.code == ICMPV6_PROHIBITED ? ICMP_HOST_PROHIBITED : ICMP_HOST_UNREACH;
	}

	return to;
}

static __always_inline __u32 reversed(__u32 ports)
{
	return ports << 16 | ports >> 16;
}

/* keep_quoted_transport turns the frame into room bytes for the new error's headers, and the 64 bits that it quotes
 * behind them. It returns 0, or the outcome of the drop. */
static __always_inline int keep_quoted_transport(struct context *ctx, const struct scratch *s, __u8 family, __u32 room)
{
	__u32 from = s->quote.transport - ETH_HLEN;

	if (s->packet.length < from + QUOTED_TRANSPORT)
		return OUTCOME_DROP_NAT64;
	return prepare_answer(ctx, family, from, QUOTED_TRANSPORT, room) ? 0 : OUTCOME_DROP_RESIZE;
}

/* error_to_six turns the frame into an ICMPv6 error. It returns 0, or the outcome of the drop. */
static __always_inline int error_to_six(struct context *ctx, const struct scratch *s, struct tuple to)
{
	const struct packet *p = &s->packet;
	const __u32 length = sizeof(struct error6) - sizeof(struct ipv6hdr);
	struct {
		struct icmp_error icmp;
		struct iphdr quoted;
	} was = {};
	struct icmp_error icmp;
	struct error6 *e;
	int failure;
	__u64 sum;

	if (read_frame(ctx, p->transport, &was, sizeof(was)))
		return OUTCOME_DROP_NAT64;

	icmp = icmp_to_six(was.icmp);
	if (!icmp.type)
		return OUTCOME_DROP_NAT64;

	failure = keep_quoted_transport(ctx, s, FAMILY_V6, offsetof(struct error6, ports));
	if (failure)
		return failure;

	e = (void *)(long)ctx->data + ETH_HLEN;
	if ((void *)(e + 1) > (void *)(long)ctx->data_end)
		return OUTCOME_DROP_RESIZE;

	*(pair32 *)&e->ip = 0;
	*(pair32 *)&e->quoted = bpf_htonl((__u32)was.quoted.tos << 20);
	fill_header6(&e->ip, to.source, to.destination, IPPROTO_ICMPV6, length, p->hops - 1);
	fill_header6(&e->quoted, to.destination, to.source, p->protocol,
		     bpf_ntohs(was.quoted.tot_len) - was.quoted.ihl * 4, was.quoted.ttl);
	e->icmp = icmp;
	e->ports = reversed(to.ports);

	/* The pseudo-header's addresses lie just before the message. */
	sum = (__u32)bpf_csum_diff(NULL, 0, (void *)&e->ip.saddr, 2 * sizeof(e->ip.saddr) + length, 0);
	e->icmp.check = fold(sum + bpf_htons(length) + bpf_htons(IPPROTO_ICMPV6));
	return 0;
}

static __always_inline int error_to_four(struct context *ctx, const struct scratch *s, struct tuple to)
{
	const struct packet *p = &s->packet;
	const __u32 length = sizeof(struct error4) - sizeof(struct iphdr);
	struct {
		struct icmp_error icmp;
		__be32 first; /* of the quoted header */
		__be16 payload;
		__u8 next;
		__u8 hops;
	} was = {};
	struct icmp_error icmp;
	struct error4 *e;
	__u32 extension = s->quote.transport - p->transport - ICMP_HEADER - sizeof(struct ipv6hdr);
	int failure;

	if (read_frame(ctx, p->transport, &was, sizeof(was)))
		return OUTCOME_DROP_NAT64;
	if (was.icmp.type == ICMPV6_PKT_TOOBIG)
		note_client_mtu(&p->source, bpf_ntohl(was.icmp.mtu6));

	icmp = icmp_to_four(was.icmp, p->protocol);
	if (!icmp.type)
		return OUTCOME_DROP_NAT64;

	failure = keep_quoted_transport(ctx, s, FAMILY_V4, offsetof(struct error4, ports));
	if (failure)
		return failure;

	e = (void *)(long)ctx->data + ETH_HLEN;
	if ((void *)(e + 1) > (void *)(long)ctx->data_end)
		return OUTCOME_DROP_RESIZE;

	__builtin_memset(e, 0, offsetof(struct error4, ports));
	e->quoted.tos = bpf_ntohl(was.first) >> 20;
	e->quoted.frag_off = bpf_htons(s->quote.is_fragment ? IP_MORE_FRAGMENTS : IP_DONT_FRAGMENT);
	fill_header4(&e->ip, to.source, to.destination, IPPROTO_ICMP, length, p->hops - 1);
	fill_header4(&e->quoted, to.destination, to.source, p->protocol, bpf_ntohs(was.payload) - extension, was.hops);
	e->icmp = icmp;
	e->ports = reversed(to.ports);
	e->icmp.check = fold((__u32)bpf_csum_diff(NULL, 0, (void *)&e->icmp, length, 0));
	return 0;
}

static __always_inline int relay_error64(struct context *ctx, struct scratch *s)
{
	const struct packet *p = &s->packet;
	struct crossing x = {};
	int stopped = find_crossing(ctx, s, &x);

	if (stopped)
		return stopped;
	stopped = p->family == FAMILY_V4 ? error_to_six(ctx, s, x.to) : error_to_four(ctx, s, x.to);
	return stopped ? finish(stopped, XDP_DROP) : cross(ctx, s, &x);
}
