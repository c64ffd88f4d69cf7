/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* SCTP's packets (RFC 9260, Section 3). They take the full path, where the first chunk stands for TCP's flags. */
#pragma once

#include "packet/packet.h"

struct sctp_header {
	__be16 source;
	__be16 dest;
	__be32 tag;
	__le32 crc;
};

struct sctp_chunk {
	__u8 type;
	__u8 flags;
	__be16 length; /* with this header, without padding */
};

/* The chunk types that move a state. All others count as DATA. */
enum chunk_type {
	CHUNK_DATA = 0,
	CHUNK_INIT = 1,
	CHUNK_INIT_ACK = 2,
	CHUNK_ABORT = 6,
	CHUNK_SHUTDOWN = 7,
	CHUNK_SHUTDOWN_ACK = 8,
	CHUNK_ERROR = 9,
	CHUNK_COOKIE_ECHO = 10,
	CHUNK_COOKIE_ACK = 11,
	CHUNK_SHUTDOWN_COMPLETE = 14,
	CHUNK_TYPES = 16,
};

/* The event of an SCTP packet is EVENT_CHUNK plus its chunk type. */
#define EVENT_CHUNK 16
#define EVENT_INIT (EVENT_CHUNK + CHUNK_INIT)

/* The segment size of SCTP's GSO packets (GSO_BY_FRAGS in linux/skbuff.h). Each segment is a buffer of its own, whose
 * length BPF can't see. */
#define SEGMENTS_VARY 0xffff

static __always_inline __u32 padded_length(const struct sctp_chunk *chunk)
{
	return (bpf_ntohs(chunk->length) + 3) & ~3;
}

/* transport_length returns the bytes from the transport's header to the end of the IP packet. */
static __always_inline __u32 transport_length(const struct packet *p)
{
	return ETH_HLEN + p->length - p->transport;
}

/* leading_chunk returns the type of the first chunk between the offsets at and end. As in ip_vs, an ABORT right after
 * a COOKIE ECHO or COOKIE ACK takes its place, but only for the state: it is returned plus CHUNK_TYPES. */
__noinline __u32 leading_chunk(struct context *ctx, __u32 at, __u32 end)
{
	struct sctp_chunk first = {}, next = {};

	if (at + sizeof(first) > end || read_frame(ctx, at, &first, sizeof(first)) || first.type >= CHUNK_TYPES)
		return CHUNK_DATA;
	if ((first.type != CHUNK_COOKIE_ECHO && first.type != CHUNK_COOKIE_ACK) || bpf_ntohs(first.length) < sizeof(first))
		return first.type;

	at += padded_length(&first);
	if (at + sizeof(next) > end || read_frame(ctx, at, &next, sizeof(next)) || next.type != CHUNK_ABORT)
		return first.type;

	return CHUNK_TYPES + CHUNK_ABORT;
}

/* note_chunk sets the event of an SCTP packet, and does nothing for other protocols. An INIT is flagged as a SYN, and
 * an ABORT as an RST. It computes the flags without branches, which would multiply the verifier's paths. */
static __always_inline void note_chunk(struct context *ctx, struct packet *p)
{
	__u64 type;

	if (likely(p->protocol != IPPROTO_SCTP))
		return;
	type = leading_chunk(ctx, p->transport + sizeof(struct sctp_header), ETH_HLEN + p->length);
	p->event = EVENT_CHUNK + type;
	p->flags |= (PACKET_SYN & IF_NEGATIVE((type ^ CHUNK_INIT) - 1)) | (PACKET_RST & IF_NEGATIVE((type ^ CHUNK_ABORT) - 1));
}
