/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* NAT and FULLNAT for a plain frame, with its TTL. TCP is rewritten in one pass, and without TC's checksum helpers, if its
 * checksum is finished. */
#pragma once

#include "quick/plain.h"
#include "fullnat/retuple.h"

/* has_final_checksum reports whether a TCP checksum is certainly not left to the next device. A checksum that is left
 * holds the sum of the pseudo-header; a finished one does so by chance, once in 65,536 packets. */
static __always_inline bool has_final_checksum(struct context *ctx, struct plain f)
{
	struct tcphdr *tcp = (void *)plain_ports(f);
	pair32 *addrs = plain_addr(f, SOURCE);
	__u64 sum = (__u64)(__u16)~tcp->check + bpf_htons((__u16)(plain_length(f) - ip_header(f))) + bpf_htons(IPPROTO_TCP);

#pragma unroll
	for (int i = 0; i < (f.family == FAMILY_V4 ? 2 : 8); i++)
		sum += addrs[i];
	return !segment_size(ctx) && fold48(sum);
}

static __always_inline bool is_rewritten_in_place(struct context *ctx, struct plain f)
{
	return f.protocol == IPPROTO_TCP && (!AT_TC || has_final_checksum(ctx, f));
}

/* put_plain_addr replaces an address, and returns the change for the checksums. */
static __always_inline __u64 put_plain_addr(struct plain f, enum side side, const union addr *to)
{
	union addr *v6 = plain_addr(f, side);
	pair32 *v4 = plain_addr(f, side);
	__u64 gain;

	if (f.family == FAMILY_V4) {
		gain = replaced32(*v4, to->word[3]);
		*v4 = to->word[3];
	} else {
		gain = replaced_addr(v6, to);
		*v6 = *to;
	}

	return gain;
}

/* fix_checksums lowers the TTL, and updates the checksums for that and for changed addresses and ports.
 *
 * In a card's sum of the packet, the changes to IPv6's addresses and TCP's checksum cancel out. With IPv4, the header's
 * checksum makes up for the addresses, and the change to TCP's remains. */
static __always_inline void fix_checksums(struct context *ctx, struct plain f, __u64 addr_gain, __u64 port_gain)
{
	struct tcphdr *tcp = (void *)plain_ports(f);
	struct iphdr *v4 = f.data + ETH_HLEN;

	tcp->check = adjusted(tcp->check, addr_gain + port_gain);
	if (f.family != FAMILY_V4) {
		lower_ttl(ctx, f.data, f.family);
		return;
	}

	v4->ttl--;
	v4->check = adjusted(v4->check, addr_gain + replaced16(bpf_htons(0x100), 0));
	update_skb_csum(ctx, fold48(addr_gain));
}

/* rewrite replaces the address and port of one side, and lowers the TTL. */
static __always_inline bool rewrite(struct context *ctx, struct plain f, enum side side, const union addr *to, __be16 port)
{
	struct packet p = plain_packet(f);
	__be16 was = plain_ports(f)[side];

	if (unlikely(!is_rewritten_in_place(ctx, f))) {
		lower_ttl(ctx, f.data, f.family);
		return translate_summed(ctx, &p, side == SOURCE, to, port);
	}

	plain_ports(f)[side] = port;
	fix_checksums(ctx, f, put_plain_addr(f, side, to), replaced16(was, port));
	return true;
}

/* rewrite_both is rewrite for both sides. */
static __always_inline bool rewrite_both(struct context *ctx, struct plain f, struct tuple to)
{
	pair32 *ports = (void *)plain_ports(f);
	struct packet p = plain_packet(f);
	__u32 was = *ports;
	__u64 gain;

	if (unlikely(!is_rewritten_in_place(ctx, f))) {
		lower_ttl(ctx, f.data, f.family);
		return retuple(ctx, &p, to);
	}

	*ports = to.ports;
	gain = put_plain_addr(f, SOURCE, to.source);
	fix_checksums(ctx, f, gain + put_plain_addr(f, DESTINATION, to.destination), replaced32(was, to.ports));
	return true;
}
