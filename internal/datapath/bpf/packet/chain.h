/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* What lies between the fixed IP header and the transport's: IPv4's options (RFC 791, Section 3.1), or IPv6's
 * extension headers (RFC 8200, Section 4). Such packets are rare, so the headers are read by helpers. */
#pragma once

#include "packet/packet.h"

#define MAX_CHAIN 40 /* options or extension headers; IPv4 has room for no more */

#define IPV4_OPTION_END 0
#define IPV4_OPTION_NOP 1
#define IPV4_OPTION_LOOSE_ROUTE 0x83
#define IPV4_OPTION_STRICT_ROUTE 0x89

struct fragment_header { /* RFC 8200, Section 4.5 */
	__u8 next;
	__u8 reserved;
	__be16 offset; /* in 8 bytes << 3, more << 0 */
	__be32 id;
};

#define FRAGMENT6_MORE 1
#define FRAGMENT6_OFFSET 0xfff8

/* The first 8 bytes of any extension header. */
union extension {
	struct {
		__u8 next;
		__u8 length; /* in 8 bytes, without the first 8 */
		__u8 routing_type;
		__u8 segments_left;
	};
	struct fragment_header fragment;
};

/* is_extension reports whether we look behind such an IPv6 header. IPsec's are the host's. */
static __always_inline bool is_extension(__u8 next)
{
	return next == IPPROTO_HOPOPTS || next == IPPROTO_ROUTING || next == IPPROTO_FRAGMENT || next == IPPROTO_DSTOPTS;
}

enum chain_step { CHAIN_BROKEN, CHAIN_ENDS, CHAIN_GOES_ON };

/* skip_option moves c->at past one IPv4 option. */
__noinline int skip_option(struct context *ctx, struct chain *c)
{
	__u8 kind = 0, size = 0;

	if (!c)
		return CHAIN_BROKEN;
	if (c->at >= c->transport)
		return c->at == c->transport ? CHAIN_ENDS : CHAIN_BROKEN;

	if (read_frame(ctx, c->at, &kind, sizeof(kind)))
		return CHAIN_BROKEN;
	if (kind == IPV4_OPTION_END)
		return CHAIN_ENDS;

	if (kind == IPV4_OPTION_NOP) {
		c->at++;
		return CHAIN_GOES_ON;
	}

	if (read_frame(ctx, c->at + 1, &size, sizeof(size)) || size < 2)
		return CHAIN_BROKEN;
	if (kind == IPV4_OPTION_LOOSE_ROUTE || kind == IPV4_OPTION_STRICT_ROUTE)
		c->is_source_routed = true;

	c->at += size;
	return CHAIN_GOES_ON;
}

/* skip_extension moves c->transport past one extension header. */
__noinline int skip_extension(struct context *ctx, struct chain *c)
{
	union extension header = {};
	__u32 size;

	if (!c)
		return CHAIN_BROKEN;
	if (c->is_later || !is_extension(c->protocol))
		return CHAIN_ENDS;
	if (read_frame(ctx, c->transport, &header, sizeof(header)))
		return CHAIN_BROKEN;

	size = (header.length + 1) * 8;
	if (c->protocol == IPPROTO_ROUTING && header.segments_left)
		c->is_source_routed = true;

	if (c->protocol == IPPROTO_FRAGMENT) {
		if (c->is_fragment)
			return CHAIN_BROKEN;
		c->is_fragment = true;
		c->is_later = header.fragment.offset & bpf_htons(FRAGMENT6_OFFSET);
		c->id = header.fragment.id;
		c->fragment_header = c->transport;
		size = FRAGMENT_HEADER;
	}

	c->protocol = header.next;
	c->transport += size;
	return CHAIN_GOES_ON;
}

static __always_inline bool begin_chain4(struct context *ctx, __u32 at, struct chain *c)
{
	struct iphdr ip = {};

	if (read_frame(ctx, at, &ip, sizeof(ip)) || ip.version != 4)
		return false;

	c->at = at + sizeof(ip);
	c->transport = at + ip.ihl * 4;
	c->protocol = ip.protocol;
	c->id = ip.id;
	c->is_fragment = ip.frag_off & bpf_htons(IP_MORE_FRAGMENTS | IP_OFFSET);
	c->is_later = ip.frag_off & bpf_htons(IP_OFFSET);
	return true;
}

static __always_inline bool begin_chain6(struct context *ctx, __u32 at, struct chain *c)
{
	struct {
		__be32 first; /* version, traffic class and flow label */
		__be16 payload;
		__u8 next;
	} ip = {};

	if (read_frame(ctx, at, &ip, sizeof(ip)) || bpf_ntohl(ip.first) >> 28 != 6)
		return false;

	c->transport = at + sizeof(struct ipv6hdr);
	c->protocol = ip.next;
	return true;
}

/* read_chain fills in c for the IP header at an offset of the frame. It returns false if the headers are malformed, or
 * exceed MAX_CHAIN or MAX_HEADERS. */
__noinline int read_chain(struct context *ctx, __u32 at, __u32 family, struct chain *c)
{
	bool v4 = family == FAMILY_V4;

	if (!c)
		return false;
	*c = (struct chain){};
	if (!(v4 ? begin_chain4(ctx, at, c) : begin_chain6(ctx, at, c)))
		return false;

#pragma nounroll
	for (int i = 0; i <= MAX_CHAIN; i++) {
		int step = v4 ? skip_option(ctx, c) : skip_extension(ctx, c);

		if (step != CHAIN_GOES_ON)
			return step == CHAIN_ENDS && c->transport < MAX_HEADERS;
	}
	return false;
}

/* expose reports whether the frame's first bytes lie between data and data_end. At TC it moves them there, so read
 * ctx->data only afterwards. */
static __always_inline bool expose(struct context *ctx, __u32 bytes)
{
	__u64 linear = (void *)(long)ctx->data_end - (void *)(long)ctx->data;

	MERGE(linear);
	if (bytes <= linear)
		return true;
#ifdef HOOK_TC
	return !bpf_skb_pull_data(ctx, bytes);
#else
	return false;
#endif
}
