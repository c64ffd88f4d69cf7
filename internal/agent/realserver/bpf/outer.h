/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Parsing the outer IP header. */
#pragma once

#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>

#include "frame.h"

#define IP_MORE_FRAGMENTS 0x2000
#define IP_OFFSET 0x1fff
#define ECN_MASK 3

/* A tunnel's packet as far as it is parsed. Offsets are in the frame; lengths are in bytes. */
struct tunnel {
	union addr source;
	union addr destination;
	__u64 pseudo; /* sum of the addresses and the length, for UDP's checksum */
	__u32 header; /* offset of what follows the outer IP header */
	__u32 end;    /* offset of the outer packet's end */
	__u32 inner;  /* offset of the inner IP header */
	__u32 check_end; /* what the checksum of UDP or GRE covers ends here; 0: none to check */
	__u16 start, field; /* remote checksum: offsets in the inner packet; field 0: none */
	__u8 protocol; /* what follows the outer IP header */
	__u8 inner_protocol; /* IPPROTO_IPIP or IPPROTO_IPV6 */
	__u8 tos;      /* the outer one */
	__u8 outcome;  /* enum outcome, if it is decapsulated */
	bool is_first; /* of the fragments */
};

static __always_inline bool is_tunnel(__u8 protocol)
{
	return protocol == IPPROTO_IPIP || protocol == IPPROTO_IPV6 || protocol == IPPROTO_UDP ||
	       protocol == IPPROTO_GRE;
}

/* Each step returns an outcome, or OUTCOMES to go on. */
static __always_inline enum outcome outer_v4(const struct frame *f, struct tunnel *t)
{
	struct iphdr ip;

	if (!load(f, ETH_HLEN, &ip, sizeof(ip)) || ip.version != 4)
		return OUTCOME_PASS_MALFORMED;
	if (!is_tunnel(ip.protocol) || ip.ihl != 5)
		return OUTCOME_PASS_OTHER;

	v4_addr(&t->source, ip.saddr);
	v4_addr(&t->destination, ip.daddr);
	t->pseudo = bpf_csum_diff(NULL, 0, &ip.saddr, 8, 0);
	t->protocol = ip.protocol;
	t->tos = ip.tos;
	t->header = ETH_HLEN + sizeof(ip);
	t->end = ETH_HLEN + bpf_ntohs(ip.tot_len);
	t->is_first = !(ip.frag_off & bpf_htons(IP_OFFSET));

	if (ip.frag_off & bpf_htons(IP_MORE_FRAGMENTS | IP_OFFSET))
		return OUTCOME_PASS_FRAGMENT;

	return OUTCOMES;
}

static __always_inline enum outcome outer_v6(const struct frame *f, struct tunnel *t)
{
	struct ipv6hdr ip;

	if (!load(f, ETH_HLEN, &ip, sizeof(ip)) || ip.version != 6)
		return OUTCOME_PASS_MALFORMED;
	if (!is_tunnel(ip.nexthdr) && ip.nexthdr != IPPROTO_FRAGMENT)
		return OUTCOME_PASS_OTHER;

	__builtin_memcpy(&t->source, &ip.saddr, sizeof(t->source));
	__builtin_memcpy(&t->destination, &ip.daddr, sizeof(t->destination));
	t->pseudo = bpf_csum_diff(NULL, 0, (__be32 *)&ip.saddr, 32, 0);
	t->protocol = ip.nexthdr;
	t->tos = ip.priority << 4 | ip.flow_lbl[0] >> 4;
	t->header = ETH_HLEN + sizeof(ip);
	t->end = t->header + bpf_ntohs(ip.payload_len);

	if (ip.nexthdr == IPPROTO_FRAGMENT)
		return OUTCOME_PASS_FRAGMENT;

	return OUTCOMES;
}

static __always_inline enum outcome parse_outer(const struct frame *f, struct tunnel *t)
{
	struct ethhdr eth;
	enum outcome o = OUTCOME_PASS_OTHER;

	if (!load(f, 0, &eth, sizeof(eth)))
		return OUTCOME_PASS_OTHER;

	if (eth.h_proto == bpf_htons(ETH_P_IP))
		o = outer_v4(f, t);
	else if (eth.h_proto == bpf_htons(ETH_P_IPV6))
		o = outer_v6(f, t);

	if (o == OUTCOMES && (t->end < t->header || t->end > length_of(f)))
		return OUTCOME_PASS_MALFORMED;

	return o;
}
