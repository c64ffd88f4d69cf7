/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Resetting a connection that is marked for termination. Its next packet, from either side, is answered with an RST,
 * which the sender must accept because its numbers come from that packet (RFC 9293, Section 3.5.2). The other side
 * finds out when the sender's host answers it with an RST. */
#pragma once

#include "icmp/make_error.h"
#include "packet/parse.h"
#include "packet/sum.h"

struct numbers {
	__be32 seq;
	__be32 ack;
	__u8 flags;
};

/* reset_numbers returns the sequence numbers and flags of the RST for a segment with data bytes of payload. */
static __always_inline struct numbers reset_numbers(const struct tcphdr *tcp, __u32 data)
{
	__u8 flags = ((const __u8 *)tcp)[TCP_FLAGS_OFFSET];
	struct numbers n = { .seq = tcp->ack_seq, .flags = TCP_RST };

	if (flags & TCP_ACK)
		return n;
	n.seq = 0;
	n.ack = bpf_htonl(bpf_ntohl(tcp->seq) + data + !!(flags & TCP_SYN) + !!(flags & TCP_FIN));
	n.flags = TCP_RST | TCP_ACK;
	return n;
}

static __always_inline void fill_reset(struct tcphdr *tcp, const struct packet *p, struct numbers n)
{
	__builtin_memset(tcp, 0, sizeof(*tcp));
	tcp->source = p->dport;
	tcp->dest = p->sport;
	tcp->seq = n.seq;
	tcp->ack_seq = n.ack;
	((__u8 *)tcp)[TCP_FLAGS_OFFSET - 1] = sizeof(*tcp) / 4 << 4;
	((__u8 *)tcp)[TCP_FLAGS_OFFSET] = n.flags;
}

static __always_inline __sum16 tcp_sum(const struct tcphdr *tcp, const void *addresses, const __u32 size)
{
	__be32 pseudo[2] = { bpf_htonl(sizeof(*tcp)), bpf_htonl(IPPROTO_TCP) };
	__s64 sum = bpf_csum_diff(NULL, 0, (void *)addresses, size, 0);

	sum = bpf_csum_diff(NULL, 0, pseudo, sizeof(pseudo), sum);
	return fold(bpf_csum_diff(NULL, 0, (void *)tcp, sizeof(*tcp), sum));
}

static __always_inline bool make_reset4(struct context *ctx, const struct packet *p, struct numbers n)
{
	struct tcphdr *tcp;
	struct iphdr *ip;
	void *data;

	if (!prepare_answer(ctx, p->family, 0, sizeof(*ip) + sizeof(*tcp), 0))
		return false;

	data = (void *)(long)ctx->data;
	ip = data + ETH_HLEN;
	tcp = (void *)(ip + 1);
	if ((void *)(tcp + 1) > (void *)(long)ctx->data_end)
		return false;

	__builtin_memset(ip, 0, sizeof(*ip));
	ip->version = 4;
	ip->ihl = 5;
	ip->tot_len = bpf_htons(sizeof(*ip) + sizeof(*tcp));
	ip->frag_off = bpf_htons(IP_DONT_FRAGMENT);
	ip->ttl = ERROR_HOPS;
	ip->protocol = IPPROTO_TCP;
	ip->saddr = p->destination.word[3];
	ip->daddr = p->source.word[3];
	ip->check = fold(bpf_csum_diff(NULL, 0, (void *)ip, sizeof(*ip), 0));
	fill_reset(tcp, p, n);
	tcp->check = tcp_sum(tcp, &ip->saddr, 2 * sizeof(ip->saddr));
	return true;
}

static __always_inline bool make_reset6(struct context *ctx, const struct packet *p, struct numbers n)
{
	struct tcphdr *tcp;
	struct ipv6hdr *ip;
	void *data;

	if (!prepare_answer(ctx, p->family, 0, sizeof(*ip) + sizeof(*tcp), 0))
		return false;

	data = (void *)(long)ctx->data;
	ip = data + ETH_HLEN;
	tcp = (void *)(ip + 1);
	if ((void *)(tcp + 1) > (void *)(long)ctx->data_end)
		return false;

	__builtin_memset(ip, 0, sizeof(*ip));
	ip->version = 6;
	ip->payload_len = bpf_htons(sizeof(*tcp));
	ip->nexthdr = IPPROTO_TCP;
	ip->hop_limit = ERROR_HOPS;
	__builtin_memcpy(&ip->saddr, &p->destination, sizeof(ip->saddr));
	__builtin_memcpy(&ip->daddr, &p->source, sizeof(ip->daddr));
	fill_reset(tcp, p, n);
	tcp->check = tcp_sum(tcp, &ip->saddr, 2 * sizeof(ip->saddr));
	return true;
}

static __always_inline bool make_reset(struct context *ctx, const struct packet *p)
{
	struct tcphdr tcp = {};
	struct numbers n;

	if (read_frame(ctx, p->transport, &tcp, sizeof(tcp)))
		return false;
	n = reset_numbers(&tcp, ETH_HLEN + p->length - p->transport - tcp.doff * 4);
	return p->family == FAMILY_V4 ? make_reset4(ctx, p, n) : make_reset6(ctx, p, n);
}

/* reset answers the packet with an RST, and closes the connection as if its sender had reset it. */
static __always_inline int reset(struct context *ctx, const struct packet *p)
{
	struct conn *c;
	__u32 slot;

	c = find(p, &slot);
	if (c && (READ(c->state) & STATE_MASK) == TCP_SYN_RECV)
		expire(SLOT_INDEX(slot)); /* in ip_vs's state table, a client's RST would leave it half-open */
	else if (c)
		move_state(SLOT_INDEX(slot), IPPROTO_TCP, EVENT_RST, !!(slot & SLOT_REVERSE));

	if (!make_reset(ctx, p))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	return answer_by(ctx, p->in, OUTCOME_ANSWER_RESET);
}
