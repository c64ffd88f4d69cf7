/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The sum of a packet's bytes, for the checksum of a header in front of it. */
#pragma once

#include "packet/chain.h"
#include "packet/checksum.h"
#include "maps/maps.h"
#include "packet/sctp.h"

#define SUM_CHUNK 256
#define SUM_CHUNKS 64 /* 16 KiB: more than the largest frame */

struct sum_chunk {
	__u8 byte[SUM_CHUNK];
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct sum_chunk);
} sum_chunks SEC(".maps"); /* programs: a copy buffer, because bpf_csum_diff can't read a frame's later buffers */

/* sum_bytes returns the sum of length bytes after the Ethernet header, or a negative number on an error. */
__noinline long sum_bytes(struct context *ctx, __u32 length)
{
	__u32 zero = 0;
	struct sum_chunk *chunk = bpf_map_lookup_elem(&sum_chunks, &zero);
	__s64 sum = 0;
	__u32 at = 0;
	__u32 rest;

	if (!chunk)
		return -1;

	for (int i = 0; i < SUM_CHUNKS && length - at >= SUM_CHUNK; i++, at += SUM_CHUNK) {
		if (read_frame(ctx, ETH_HLEN + at, chunk, SUM_CHUNK))
			return -1;
		sum = bpf_csum_diff(NULL, 0, (void *)chunk, SUM_CHUNK, sum);
	}

	rest = length - at;
	MERGE(rest);
	MERGE(at);

	if (!rest)
		return sum & 0xffffffff;
	if (rest > SUM_CHUNK)
		return -1;

	__builtin_memset(chunk, 0, sizeof(*chunk));

	/* 1 to SUM_CHUNK, which the verifier of 6.1 does not see by itself. */
	rest = ((rest - 1) & (SUM_CHUNK - 1)) + 1;
	if (read_frame(ctx, ETH_HLEN + at, chunk, rest))
		return -1;

	sum = bpf_csum_diff(NULL, 0, (void *)chunk, SUM_CHUNK, sum);
	return sum & 0xffffffff;
}

/* is_whole reports whether the packet has an Internet checksum over all that is behind its IP header. */
static __always_inline bool is_whole(struct context *ctx, const struct scratch *s)
{
	const struct packet *p = &s->packet;
	void *end = (void *)(long)ctx->data_end;
	struct udphdr *udp = frame_at(ctx, p->transport);

	if (s->outcome == OUTCOME_FORWARD_ICMP || segment_size(ctx))
		return true;
	if (s->outcome == OUTCOME_FORWARD_FRAGMENT ||
	    p->flags & (PACKET_FIRST_FRAGMENT | PACKET_FRAGMENT_HEADER))
		return false;
	if (p->protocol != IPPROTO_UDP)
		return p->protocol == IPPROTO_TCP; /* SCTP has a CRC instead */

	/* UDP's checksum does not cover bytes after the datagram (RFC 9868). */
	return (void *)(udp + 1) <= end && udp->check && bpf_ntohs(udp->len) == transport_length(p);
}

/* sum_whole4 computes the sum of an IPv4 packet for which is_whole holds, from its IP header alone. That header sums
 * to zero, and the rest sums to the complement of the pseudo-header, even if a device fills in the checksum later.
 * The kernel calls this local checksum offload. If the packet's checksum is wrong, so is the tunnel's, and the
 * server drops it one step earlier. */
static __always_inline __s64 sum_whole4(const struct iphdr *ip)
{
	if (ip->protocol == IPPROTO_ICMP)
		return 0xffff; /* it has no pseudo-header */
	return (__u64)(__u32)~ip->saddr + (__u32)~ip->daddr + (__u16)~bpf_htons(ip->protocol) +
	       (__u16)~ip->tot_len + bpf_htons(ip->ihl * 4);
}

/* sum_whole6 is sum_whole4 for IPv6. The addresses and the length cancel out: the header has them, and the rest has
 * their complement. */
static __always_inline __s64 sum_whole6(const struct ipv6hdr *ip)
{
	return (__u64)*(pair32 *)ip + *(pair16 *)&ip->nexthdr + (__u16)~bpf_htons(ip->nexthdr);
}

/* sum_extensions returns what to add to sum_whole6 for the extension headers of the packet at an offset, or a negative
 * number. The pseudo-header has neither their length nor their kind. */
__noinline long sum_extensions(struct context *ctx, __u32 at)
{
	__u32 first = at + sizeof(struct ipv6hdr);
	struct chain c = {};
	__s64 with, without;
	__u8 kind = 0;

	if (read_frame(ctx, at + offsetof(struct ipv6hdr, nexthdr), &kind, sizeof(kind)))
		return -1;
	if (!is_extension(kind))
		return 0;
	if (!read_chain(ctx, at, FAMILY_V6, &c))
		return -1;

	with = sum_bytes(ctx, c.transport - ETH_HLEN);
	without = sum_bytes(ctx, first - ETH_HLEN);
	if (with < 0 || without < 0)
		return -1;

	return fold32(replaced32(without, with) + replaced16(bpf_htons(c.protocol), bpf_htons(kind)) +
		      bpf_htons(c.transport - first));
}

/* sum_packet returns the sum of an IP packet, or a negative number. It reads the data only if it must. */
static __always_inline __s64 sum_packet(struct context *ctx, const struct scratch *s)
{
	void *end = (void *)(long)ctx->data_end;
	void *ip = (void *)(long)ctx->data + ETH_HLEN;
	__s64 extensions;

	if (!is_whole(ctx, s))
		return sum_bytes(ctx, s->packet.length);
	if (s->packet.family == FAMILY_V4)
		return ip + sizeof(struct iphdr) > end ? -1 : sum_whole4(ip);

	extensions = options_length(&s->packet) ? sum_extensions(ctx, ETH_HLEN) : 0;
	return extensions < 0 || ip + sizeof(struct ipv6hdr) > end ? -1 : sum_whole6(ip) + extensions;
}
