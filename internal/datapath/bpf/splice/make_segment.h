/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* TCP segments that the director builds, in the frame of the packet that it has received. */
#pragma once

#include "icmp/make_error.h"
#include "splice/proxy_header.h"
#include "splice/splice_state.h"

/* A segment to build. The numbers are in host byte order. */
struct draft {
	__u32 seq;
	__u32 ack;
	__u32 tsval;
	__u32 tsecr;
	struct offer offer; /* of a SYN or SYN-ACK */
	__u16 window;
	__u8 flags;  /* TCP_* */
	bool stamps; /* with the timestamp option */
	bool header; /* with a PROXY header as its data */
	bool back;   /* from the packet's destination to its source */
};

/* put_options appends the draft's options to the fixed header, and returns the header's words. */
static __always_inline __u32 put_options(struct segment *h, const struct draft *d)
{
	const __u32 nops = OPTION_NOP << 8 | OPTION_NOP;
	bool syn = d->flags & TCP_SYN, sack = syn && d->offer.sack;
	__u32 n = sizeof(h->tcp) / 4;

	if (syn && d->offer.mss)
		h->word[n++] = bpf_htonl(OPTION_MSS << 24 | 4 << 16 | d->offer.mss);
	if (sack || d->stamps)
		h->word[n++] = bpf_htonl((sack ? OPTION_SACK_OK << 8 | 2 : nops) << 16 |
					 (d->stamps ? OPTION_STAMPS << 8 | STAMPS_SIZE : nops));

	if (d->stamps) {
		h->word[n++] = bpf_htonl(d->tsval);
		h->word[n++] = bpf_htonl(d->tsecr);
	}

	if (syn && d->offer.scale != NO_SCALE)
		h->word[n++] = bpf_htonl(OPTION_NOP << 24 | OPTION_SCALE << 16 | 3 << 8 | d->offer.scale);

	return n;
}

/* fill_segment builds the segment with its checksum in h, and sets h->size to its bytes, data included. */
__noinline int fill_segment(struct segment *h, const struct packet *p, const struct draft *d)
{
	__u64 sum;
	__u32 n;

	if (!h || !p || !d)
		return false;

	__builtin_memset(h->byte, 0, sizeof(h->byte));
	h->tcp.source = d->back ? p->dport : p->sport;
	h->tcp.dest = d->back ? p->sport : p->dport;
	h->tcp.seq = bpf_htonl(d->seq);
	h->tcp.ack_seq = bpf_htonl(d->ack);
	h->tcp.window = bpf_htons(d->window);
	h->byte[TCP_FLAGS_OFFSET] = d->flags;
	WRITE(h->size, put_options(h, d));
	n = READ(h->size) % 16; /* hides the value from the verifier, which would follow each possibility */
	h->byte[TCP_FLAGS_OFFSET - 1] = n << 4;
	h->size = n * 4;

	if (d->header) {
		put_proxy_header(&h->word[n], p);
		h->size += proxy_header_size(p->family);
	}

	sum = bpf_htons(IPPROTO_TCP) + bpf_htons(h->size) + (__u64)p->source.word[3] + p->destination.word[3];
	if (p->family != FAMILY_V4) {
		for (int i = 0; i < 3; i++)
			sum += (__u64)p->source.word[i] + p->destination.word[i];
	}

	h->tcp.check = fold(bpf_csum_diff(NULL, 0, h->word, sizeof(h->word), fold32(sum)));
	return true;
}

static __always_inline long put_ip(struct context *ctx, __u8 family, const union addr *from, const union addr *to,
				   __u32 payload)
{
	struct ipv6hdr v6 = { .version = 6, .nexthdr = IPPROTO_TCP, .hop_limit = ERROR_HOPS };
	struct iphdr v4 = { .version = 4, .ihl = 5, .ttl = ERROR_HOPS, .protocol = IPPROTO_TCP };

	if (family != FAMILY_V4) {
		v6.payload_len = bpf_htons(payload);
		__builtin_memcpy(&v6.saddr, from, sizeof(*from));
		__builtin_memcpy(&v6.daddr, to, sizeof(*to));
		return write_frame(ctx, ETH_HLEN, &v6, sizeof(v6));
	}

	v4.tot_len = bpf_htons(sizeof(v4) + payload);
	v4.frag_off = bpf_htons(IP_DONT_FRAGMENT);
	v4.saddr = from->word[3];
	v4.daddr = to->word[3];
	v4.check = fold(bpf_csum_diff(NULL, 0, (void *)&v4, sizeof(v4), 0));
	return write_frame(ctx, ETH_HLEN, &v4, sizeof(v4));
}

/* clear_frame gives the frame a length and an Ethernet header with the same MACs, swapped if back is set. */
static __always_inline bool clear_frame(struct context *ctx, __u8 family, __u32 length, bool back)
{
	struct ethhdr eth = { .h_proto = ether_type_of(family) };

	if (read_frame(ctx, back ? ETH_ALEN : 0, eth.h_dest, ETH_ALEN) ||
	    read_frame(ctx, back ? 0 : ETH_ALEN, eth.h_source, ETH_ALEN))
		return false;
#ifdef HOOK_TC
	if (blank_frame(ctx, length, ether_type_of(family)))
		return false;
#else
	/* Every driver leaves room before a frame, but a veth may leave none after it. */
	if (length > frame_length(ctx) ? bpf_xdp_adjust_head(ctx, (int)frame_length(ctx) - (int)length) : set_length(ctx, length))
		return false;
#endif
	return !write_frame(ctx, 0, &eth, sizeof(eth));
}

/* make_segment replaces the frame with a segment of p's tuple. Unless that goes back, p describes it afterwards. */
__noinline int make_segment(struct context *ctx, struct packet *p, const struct draft *d)
{
	struct splice_work *w = splice_work();
	__u32 transport, size;

	if (!p || !d || !w || !fill_segment(&w->out, p, d))
		return false;

	transport = ETH_HLEN + (p->family == FAMILY_V4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr));
	size = ((w->out.size - 1) & (sizeof(w->out.byte) - 1)) + 1;
	if (!clear_frame(ctx, p->family, transport + size, d->back) ||
	    put_ip(ctx, p->family, d->back ? &p->destination : &p->source, d->back ? &p->source : &p->destination, size) ||
	    write_frame(ctx, transport, w->out.byte, size))
		return false;

	if (d->back)
		return true;

	p->transport = transport;
	p->length = transport - ETH_HLEN + size;
	p->hops = ERROR_HOPS;
	p->flags = 0;
	note_tcp_flags(p, d->flags);
	return true;
}

/* as_client gives p the tuple of a connection's client. */
static __always_inline void as_client(struct packet *p, const struct conn *c)
{
	p->source = c->client;
	p->destination = c->vaddr;
	p->sport = c->cport;
	p->dport = c->vport;
	p->protocol = c->protocol;
	p->family = c->family;
	hash_packet(p);
}
