/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Parsing of the packets that the server sends. */
#pragma once

#include <linux/pkt_cls.h>
#include <linux/tcp.h>

#include "outer.h"

/* find_tcp returns the offset of a packet's TCP header and sets its source address. It returns 0 if there is none. */
static __always_inline __u32 find_tcp(struct __sk_buff *skb, union addr *from)
{
	if (skb->protocol == bpf_htons(ETH_P_IP)) {
		struct iphdr ip;

		if (bpf_skb_load_bytes(skb, ETH_HLEN, &ip, sizeof(ip)) || ip.protocol != IPPROTO_TCP ||
		    ip.frag_off & bpf_htons(IP_OFFSET))
			return 0;
		v4_addr(from, ip.saddr);
		return ETH_HLEN + ip.ihl * 4;
	}

	if (skb->protocol == bpf_htons(ETH_P_IPV6)) {
		struct ipv6hdr ip;

		if (bpf_skb_load_bytes(skb, ETH_HLEN, &ip, sizeof(ip)) || ip.nexthdr != IPPROTO_TCP)
			return 0;
		__builtin_memcpy(from, &ip.saddr, sizeof(*from));
		return ETH_HLEN + sizeof(ip);
	}

	return 0;
}
