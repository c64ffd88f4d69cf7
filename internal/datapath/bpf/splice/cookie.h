/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* SYN cookies. The kernel signs the tuple and the client's sequence number, and we add the client's options:
 *
 *   window scale (4 bits) | SACK (1) | row of cookie_mss (3) | the low 24 bits of the kernel's cookie
 *
 * The kernel itself keeps options in the timestamp, and so loses them for clients that send none, such as Windows. */
#pragma once

#include "packet/tcp_header.h"

#define COOKIE_BITS 24
#define COOKIE_MASK ((1u << COOKIE_BITS) - 1)
#define COOKIE_SACK 0x8
#define DEFAULT_MSS4 536 /* RFC 9293, Section 3.7.1 */
#define DEFAULT_MSS6 1220

static const __u16 cookie_mss[8] = { DEFAULT_MSS4, DEFAULT_MSS6, 1300, 1360, 1400, 1440, 1460, 8940 };

/* encode_offer returns the top byte of a cookie. It rounds the MSS down. */
static __always_inline __u32 encode_offer(struct offer o, __u8 family)
{
	__u32 mss = o.mss ?: family == FAMILY_V4 ? DEFAULT_MSS4 : DEFAULT_MSS6;
	__u32 row = 0;

	for (int i = 1; i < 8; i++)
		row += 1 + IF_NEGATIVE((__s64)mss - cookie_mss[i]);
	return o.scale << 4 | (o.sack ? COOKIE_SACK : 0) | row;
}

static __always_inline struct offer decode_offer(__u32 cookie)
{
	__u32 top = cookie >> COOKIE_BITS;

	return (struct offer){ cookie_mss[top % 8], top >> 4, !!(top & COOKIE_SACK) };
}

/* The headers that the kernel's helpers read. The options go into the VIP, so the cookie signs them too. Without an
 * MSS option, the kernel encodes its smallest MSS, which is 0 in the cookie. */
struct claim {
	union {
		struct iphdr v4;
		struct ipv6hdr v6;
	};
	struct tcphdr tcp;
};

static __always_inline void fill_claim(struct claim *c, const struct packet *p, __u32 options)
{
	__builtin_memset(c, 0, sizeof(*c));
	if (p->family == FAMILY_V4) {
		c->v4.saddr = p->source.word[3];
		c->v4.daddr = p->destination.word[3] ^ options;
	} else {
		__builtin_memcpy(&c->v6.saddr, &p->source, sizeof(p->source));
		__builtin_memcpy(&c->v6.daddr, &p->destination, sizeof(p->destination));
		c->v6.daddr.in6_u.u6_addr32[0] ^= options;
	}

	c->tcp.source = p->sport;
	c->tcp.dest = p->dport;
	c->tcp.doff = sizeof(c->tcp) / 4;
}

/* kernel_cookie returns the kernel's cookie of this minute, or a negative number. */
static __always_inline __s64 kernel_cookie(struct claim *c, __u8 family, __u32 isn)
{
	c->tcp.seq = bpf_htonl(isn);
	return family == FAMILY_V4 ? bpf_tcp_raw_gen_syncookie_ipv4(&c->v4, &c->tcp, sizeof(c->tcp)) :
				     bpf_tcp_raw_gen_syncookie_ipv6(&c->v6, &c->tcp, sizeof(c->tcp));
}

static __always_inline bool kernel_accepts(struct claim *c, __u8 family, __u32 isn, __u32 cookie)
{
	c->tcp.seq = bpf_htonl(isn + 1);
	c->tcp.ack_seq = bpf_htonl(cookie + 1);
	return !(family == FAMILY_V4 ? bpf_tcp_raw_check_syncookie_ipv4(&c->v4, &c->tcp) :
				       bpf_tcp_raw_check_syncookie_ipv6(&c->v6, &c->tcp));
}

/* These two are not global, so a kernel without SYN cookies loads the programs until a service needs them. */

/* make_cookie returns the cookie for a client's SYN, or a negative number. */
static __noinline __s64 make_cookie(const struct packet *p, __u32 isn, __u32 options)
{
	struct claim c;
	__s64 cookie;

	fill_claim(&c, p, options);
	cookie = kernel_cookie(&c, p->family, isn);
	return cookie < 0 ? cookie : options << COOKIE_BITS | (cookie & COOKIE_MASK);
}

/* is_cookie reports whether we have answered a SYN with this cookie, in this minute or the last.
 *
 * The kernel's cookie of the last minute is less than 2 << COOKIE_BITS below the current one, which leaves two
 * candidates for its top byte. The kernel also accepts the three numbers after a cookie, as larger MSSs. We don't: with
 * them, a segment after a lost byte would pass for the first one. */
static __noinline bool is_cookie(const struct packet *p, __u32 isn, __u32 cookie)
{
	struct claim c;
	__u32 earlier;
	__s64 current;

	fill_claim(&c, p, cookie >> COOKIE_BITS);
	current = kernel_cookie(&c, p->family, isn);
	if (current < 0)
		return false;

	earlier = current - ((current - cookie) & COOKIE_MASK);
	if (earlier == (__u32)current)
		return true;

	if (!kernel_accepts(&c, p->family, isn, earlier)) {
		earlier -= 1 << COOKIE_BITS;
		if (!kernel_accepts(&c, p->family, isn, earlier))
			return false;
	}

	return !kernel_accepts(&c, p->family, isn, earlier - 1);
}
