/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Packets with IP options or extension headers, and fragments. They keep their headers, as in ip_vs: the later steps
 * find the transport by struct packet's offset. Only NAT64 and our ICMP errors remove the options. */
#pragma once

#include "packet/parse.h"
#include "packet/protocol.h"
#include "forward/resize.h"

static __always_inline bool is_icmp(const struct packet *p)
{
	return p->protocol == (p->family == FAMILY_V4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
}

/* parse_chain finishes parsing scratch's packet after PARSED_CHAIN, and returns an enum parsed. A first fragment gets
 * PACKET_FIRST_FRAGMENT, and any fragment's identification goes into scratch. */
__noinline int parse_chain(struct context *ctx)
{
	struct scratch *s = scratch();
	struct chain c = {};
	struct packet *p;

	if (!s)
		return PARSED_MALFORMED;

	p = &s->packet;
	if (!read_chain(ctx, ETH_HLEN, p->family, &c) || c.transport > ETH_HLEN + p->length)
		return PARSED_REFUSED;

	p->protocol = c.protocol;
	p->transport = c.transport;
	s->fragment = c.id;

	if (c.fragment_header)
		p->flags |= PACKET_FRAGMENT_HEADER;

	if (is_icmp(p)) {
		bool is_whole = !c.is_fragment && !c.is_source_routed && expose(ctx, p->transport + ICMP_HEADER);

		return is_whole ? PARSED_ICMP : PARSED_PROTOCOL;
	}

	/* The chain of a later fragment ends early if options follow the fragment header. */
	if (!is_transport(p->protocol) && !is_extension(p->protocol))
		return PARSED_PROTOCOL;

	/* Linux drops source routes before ip_vs sees them, or on the server. */
	if (c.is_source_routed)
		return PARSED_REFUSED;
	if (c.is_later)
		return PARSED_LATER_FRAGMENT;
	if (c.is_fragment)
		p->flags |= PACKET_FIRST_FRAGMENT;

	if (transport_length(p) < transport_header(p))
		return PARSED_MALFORMED;
	if (!expose(ctx, p->transport + transport_header(p)))
		return AT_TC ? PARSED_REFUSED : PARSED_SPLIT;

	return parse_transport(frame_at(ctx, p->transport), (void *)(long)ctx->data_end, p);
}

/* An IPv6 header with room for a fragment header. */
struct header6 {
	struct ipv6hdr ip;
	struct fragment_header extension;
};

static __always_inline bool strip_options4(struct context *ctx, __u32 excess)
{
	struct iphdr ip = {};

	if (read_frame(ctx, ETH_HLEN, &ip, sizeof(ip)))
		return false;

	ip.ihl = sizeof(ip) / 4;
	if (ip.tot_len) /* 0: BIG TCP */
		ip.tot_len = bpf_htons(bpf_ntohs(ip.tot_len) - excess);

	ip.check = 0;
	ip.check = fold(bpf_csum_diff(NULL, 0, (void *)&ip, sizeof(ip), 0));

	return shrink_headers(ctx, excess) && store(ctx, ETH_HLEN, &ip, sizeof(ip));
}

static __always_inline bool strip_options6(struct context *ctx, const struct chain *c, __u32 excess)
{
	struct header6 h = {};

	if (read_frame(ctx, ETH_HLEN, &h.ip, sizeof(h.ip)))
		return false;
	if (h.ip.payload_len) /* 0: BIG TCP */
		h.ip.payload_len = bpf_htons(bpf_ntohs(h.ip.payload_len) - excess);

	if (!c->fragment_header) {
		h.ip.nexthdr = c->protocol;
		return shrink_headers(ctx, excess) && store(ctx, ETH_HLEN, &h.ip, sizeof(h.ip));
	}

	if (read_frame(ctx, c->fragment_header, &h.extension, sizeof(h.extension)))
		return false;

	h.ip.nexthdr = IPPROTO_FRAGMENT;
	h.extension.next = c->protocol;
	return shrink_headers(ctx, excess) && store(ctx, ETH_HLEN, &h, sizeof(h));
}

/* strip_options removes a packet's options, or its extension headers apart from the fragment header, and updates p. It
 * returns false if that fails. */
__noinline int strip_options(struct context *ctx, struct packet *p)
{
	struct chain c = {};
	__u32 excess;

	if (!p)
		return false;

	excess = options_length(p);
	if (!excess)
		return true;

	if (!read_chain(ctx, ETH_HLEN, p->family, &c))
		return false;

	p->transport -= excess;
	p->length -= excess;
	return p->family == FAMILY_V4 ? strip_options4(ctx, excess) : strip_options6(ctx, &c, excess);
}
