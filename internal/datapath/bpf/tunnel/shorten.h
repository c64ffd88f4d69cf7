/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Cutting an ICMP error down to what a tunnel takes. An error may be as long as 1280 bytes (RFC 4443,
 * Section 2.4 (c)), and with an outer header it does not fit through a link of that MTU. Of the packet that it
 * is about it then quotes less: the receiver needs no more than its headers. */
#pragma once

#include "packet/protocol.h"
#include "packet/sum.h"

#define MIN_ERROR_SIZE (2 * sizeof(struct ipv6hdr) + ICMP_HEADER + 8) /* with the ports that it quotes */

/* shorten_error cuts an error of a family from length to keep bytes behind the Ethernet header, an even number, and
 * subtracts the removed bytes from its checksum. transport is the offset of its ICMP header. It returns 0, or a
 * negative number. */
__noinline long shorten_error(struct context *ctx, __u32 family, __u32 transport, __u32 length, __u32 keep)
{
	struct icmp_error *icmp;
	__s64 whole, kept;
	void *data, *end;
	__u64 gain;

	if (keep < MIN_ERROR_SIZE)
		return -1;

	whole = sum_bytes(ctx, length);
	kept = sum_bytes(ctx, keep);
	if (whole < 0 || kept < 0 || set_length(ctx, ETH_HLEN + keep))
		return -1;

	gain = (__u32)kept + (__u64)(__u32)~whole;
	data = (void *)(long)ctx->data + ETH_HLEN;
	end = (void *)(long)ctx->data_end;
	icmp = frame_at(ctx, transport);
	if ((void *)(icmp + 1) > end)
		return -1;

	if (family == FAMILY_V4) {
		struct iphdr *ip = data;
		__be16 total = bpf_htons(keep);

		if ((void *)(ip + 1) > end)
			return -1;
		ip->check = adjusted(ip->check, replaced16(ip->tot_len, total));
		ip->tot_len = total;
	} else {
		struct ipv6hdr *ip = data;
		__be16 payload = bpf_htons(keep - sizeof(*ip));

		if ((void *)(ip + 1) > end)
			return -1;
		gain += replaced16(ip->payload_len, payload); /* the pseudo-header's length */
		ip->payload_len = payload;
	}

	icmp->check = adjusted(icmp->check, gain);
	return 0;
}
