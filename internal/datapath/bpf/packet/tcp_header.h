/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A copy of a packet's TCP header: its options are read, its fields are changed, and it is written back. */
#pragma once

#include "packet/parse.h"
#include "forward/rewrite.h"

#define TCP_PSH 0x08

/* Options: RFC 9293, Section 3.2; RFC 7323; RFC 2018. */
#define OPTION_END 0
#define OPTION_NOP 1
#define OPTION_MSS 2
#define OPTION_SCALE 3
#define OPTION_SACK_OK 4
#define OPTION_SACK 5
#define OPTION_STAMPS 8
#define STAMPS_SIZE 10
#define USUAL_STAMPS (OPTION_NOP << 24 | OPTION_NOP << 16 | OPTION_STAMPS << 8 | STAMPS_SIZE)

#define MAX_TCP_HEADER 60
#define MAX_SCALE 14 /* RFC 7323, Section 2.3 */
#define NO_SCALE 15
#define IN_HEADER 63 /* a mask that shows the verifier that an offset is inside struct segment */

/* What a SYN or SYN-ACK offers. */
struct offer {
	__u16 mss;  /* 0: none */
	__u8 scale; /* NO_SCALE: none */
	__u8 sack;
};

struct segment {
	union {
		struct tcphdr tcp;
		__u8 byte[128]; /* the longest header, or ours with a PROXY header after it */
		__be32 word[32];
	};
	__u64 gain;    /* what our changes add to the checksum */
	__u32 size;    /* bytes of the header */
	__u32 payload; /* bytes after it */
	__u32 at;      /* offset of the next option to read */
	__u32 stamps;  /* offset of TSval; 0: none */
	__u32 sack;    /* offset of the first edge of the SACK blocks */
	__u32 edges;
	struct offer offer;
};

static __always_inline __u8 flags_of(const struct segment *h)
{
	return h->byte[TCP_FLAGS_OFFSET] & (TCP_FIN | TCP_SYN | TCP_RST | TCP_ACK);
}

static __always_inline __u32 number_at(const struct segment *h, __u32 at)
{
	return bpf_ntohl(*(const pair32 *)&h->byte[at & IN_HEADER]);
}

#define SEQ_AT offsetof(struct tcphdr, seq)
#define ACK_AT offsetof(struct tcphdr, ack_seq)

static __always_inline __u32 tsval_of(const struct segment *h)
{
	return number_at(h, h->stamps);
}

static __always_inline __u32 tsecr_of(const struct segment *h)
{
	return number_at(h, h->stamps + sizeof(__be32));
}

/* is_before compares sequence numbers (RFC 9293, Section 3.4). */
static __always_inline bool is_before(__u32 a, __u32 b)
{
	return (__s32)(a - b) < 0;
}

/* read_option reads the option at h->at, and returns 0 after the last. As in Linux, a malformed one is the last. */
__noinline int read_option(struct segment *h)
{
	__u32 at, kind, size;
	const __u8 *option;

	if (!h || h->at >= h->size)
		return 0;

	at = h->at;
	option = &h->byte[at & IN_HEADER];
	kind = option[0];
	size = kind == OPTION_NOP ? 1 : option[1];
	if (kind == OPTION_END || (kind != OPTION_NOP && size < 2) || at + size > h->size)
		return 0;

	h->at = at + size;
	if (kind == OPTION_STAMPS && size == STAMPS_SIZE) {
		h->stamps = at + 2;
	} else if (kind == OPTION_SACK) {
		h->sack = at + 2;
		h->edges = (size - 2) / sizeof(__be32);
	} else if (kind == OPTION_MSS && size == 4) {
		h->offer.mss = option[2] << 8 | option[3];
	} else if (kind == OPTION_SCALE && size == 3) {
		h->offer.scale = option[2] < MAX_SCALE ? option[2] : MAX_SCALE;
	} else if (kind == OPTION_SACK_OK && size == 2) {
		h->offer.sack = true;
	}

	return h->at < h->size;
}

/* read_segment copies the packet's TCP header and reads its options. It returns false if the header is not whole. */
__noinline int read_segment(struct context *ctx, const struct packet *p, struct segment *h)
{
	__u32 size, room;

	if (!p || !h || read_frame(ctx, p->transport, &h->tcp, sizeof(h->tcp)))
		return false;
	size = h->tcp.doff * 4;
	room = ETH_HLEN + p->length - p->transport;
	if (size < sizeof(h->tcp) || size > room)
		return false;
	h->size = size;
	h->payload = room - size;
	h->gain = h->stamps = h->sack = h->edges = 0;
	h->offer = (struct offer){ .scale = NO_SCALE };
	if (size == sizeof(h->tcp))
		return true;
	MERGE(size);
	if (read_frame(ctx, p->transport, h->byte, ((size - 1) & IN_HEADER) + 1))
		return false;
	h->at = sizeof(h->tcp);
	if (size >= sizeof(h->tcp) + 2 + STAMPS_SIZE && number_at(h, h->at) == USUAL_STAMPS) {
		h->stamps = h->at + sizeof(__be32);
		h->at += 2 + STAMPS_SIZE;
	}
#pragma nounroll
	for (__u32 i = 0; i < MAX_TCP_HEADER - sizeof(h->tcp); i++) {
		if (!read_option(h))
			break;
	}
	return true;
}

/* add_at adds to the number at an offset. At an odd one, its bytes count the other way round in the checksum. */
static __always_inline void add_at(struct segment *h, __u32 at, __u32 more)
{
	pair32 *number = (pair32 *)&h->byte[at & IN_HEADER];
	__be32 to = bpf_htonl(bpf_ntohl(*number) + more);

	h->gain += replaced32(*number, to) << (at & 1) * 8;
	*number = to;
}

static __always_inline void put_number(struct segment *h, __u32 at, __u32 to)
{
	add_at(h, at, to - number_at(h, at));
}

static __always_inline void set_window(struct segment *h, __u16 window)
{
	h->gain += replaced16(h->tcp.window, bpf_htons(window));
	h->tcp.window = bpf_htons(window);
}

/* write_segment writes the changed header back to the packet. */
__noinline int write_segment(struct context *ctx, const struct packet *p, struct segment *h)
{
	if (!p || !h)
		return false;
	if (!AT_TC)
		h->tcp.check = adjusted(h->tcp.check, h->gain);
	if (write_frame(ctx, p->transport, h->byte, ((h->size - 1) & IN_HEADER) + 1))
		return false;
#ifdef HOOK_TC
	if (bpf_l4_csum_replace(ctx, p->transport + offsetof(struct tcphdr, check), 0, fold32(h->gain), 0))
		return false;
#endif
	return true;
}
