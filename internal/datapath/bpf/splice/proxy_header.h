/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The header of the PROXY protocol, version 2 (HAProxy's proxy-protocol.txt, Section 2.2). */
#pragma once

#include "packet/packet.h"

#define PROXY_COMMAND 0x21 /* version 2, PROXY */
#define PROXY_TCP4 0x11
#define PROXY_TCP6 0x21
#define PROXY_FIXED 16 /* bytes before the addresses */

static __always_inline __u32 proxy_header_size(__u8 family)
{
	return PROXY_FIXED + 2 * (family == FAMILY_V4 ? sizeof(__be32) : sizeof(union addr)) + 2 * sizeof(__be16);
}

/* put_proxy_header writes the header for a client's packet. */
static __always_inline void put_proxy_header(__be32 *word, const struct packet *p)
{
	__u32 kind = p->family == FAMILY_V4 ? PROXY_TCP4 : PROXY_TCP6;

	word[0] = bpf_htonl(0x0d0a0d0a);
	word[1] = bpf_htonl(0x000d0a51);
	word[2] = bpf_htonl(0x5549540a);
	word[3] = bpf_htonl(PROXY_COMMAND << 24 | kind << 16 | (proxy_header_size(p->family) - PROXY_FIXED));

	if (p->family == FAMILY_V4) {
		word[4] = p->source.word[3];
		word[5] = p->destination.word[3];
		word[6] = PORTS(p, sport);
	} else {
		__builtin_memcpy(&word[4], &p->source, sizeof(p->source));
		__builtin_memcpy(&word[8], &p->destination, sizeof(p->destination));
		word[12] = PORTS(p, sport);
	}
}
