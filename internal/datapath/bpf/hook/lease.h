/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* VIP leases. The daemon of a VRRP MASTER renews a lease with each advert. If the lease runs out, the daemon is dead
 * or hung and another host has taken over. ARP requests and neighbour solicitations for the VIP are then dropped
 * here, because the kernel would answer them until the address's lifetime ends. If another daemon or an
 * administrator adds the address after that, it is answered for again. Packets that still arrive are forwarded. */
#pragma once

#include "packet/neighbour.h"

/* ADDRESS_GRACE is the time in ns after a lease's end by which a dead daemon's address is certainly gone: its
 * shortest lifetime (package announce) plus the delay of the kernel's address timer. */
#define ADDRESS_GRACE 4500000000ULL

static __always_inline bool has_lapsed(const union addr *vip)
{
	__u64 *until = bpf_map_lookup_elem(&leases, vip);
	__u64 now = bpf_ktime_get_boot_ns();

	return until && READ(*until) < now && now < READ(*until) + ADDRESS_GRACE;
}

/* is_lapsed_arp reports whether an ARP request is for a VIP whose lease has run out. */
static __always_inline bool is_lapsed_arp(struct context *ctx)
{
	struct arp *a = (void *)(long)ctx->data;
	struct control *k = control();
	union addr vip = {};

	if (!k || !(READ(k->uses) & USES_LEASES) || (void *)(a + 1) > (void *)(long)ctx->data_end ||
	    a->protocol_type != bpf_htons(ETH_P_IP) || a->operation != bpf_htons(ARPOP_REQUEST))
		return false;

	vip.word[2] = bpf_htonl(0xffff);
	__builtin_memcpy(&vip.word[3], a->target, 4);
	return has_lapsed(&vip);
}

/* is_lapsed_ndp is is_lapsed_arp for a neighbour solicitation. It ignores the options. */
static __always_inline bool is_lapsed_ndp(struct context *ctx)
{
	struct ndp *n = (void *)(long)ctx->data;
	struct control *k = control();
	union addr vip;

	if (!k || !(READ(k->uses) & USES_LEASES) || (void *)(n + 1) > (void *)(long)ctx->data_end ||
	    n->type != NDP_SOLICITATION)
		return false;
	vip = n->target;
	return has_lapsed(&vip);
}
