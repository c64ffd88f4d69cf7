/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Changing a port of an SCTP packet. Its checksum is a CRC32c without a pseudo-header (RFC 9260, Appendix A), so a new
 * address costs nothing. A CRC is linear: it changes by the CRC of the difference, which here is four bytes followed by
 * zeros. So the update needs the packet's length, and none of its payload. */
#pragma once

#include "packet/checksum.h"
#include "packet/sctp.h"

/* Polynomials are reflected: bit 31 is the coefficient of x^0. */
#define CRC32C_POLYNOMIAL 0x82f63b78
#define LENGTH_BITS 16

/* zero_bytes[i] is x^(8 * 2^i) modulo the polynomial: the factor by which 2^i bytes of zero advance a CRC. */
static const __u32 zero_bytes[LENGTH_BITS] = {
	0x00800000, 0x00008000, 0x82f63b78, 0x6ea2d55c, 0x18b8ea18, 0x510ac59a, 0xb82be955, 0xb8fdb1e7,
	0x88e56f72, 0x74c360a4, 0xe4172b16, 0x0d65762a, 0x35d73a62, 0x28461564, 0xbf455269, 0xe2ea32dc,
};

/* crc_multiply returns a * b modulo the polynomial. It has no branch that depends on them, so it is verified quickly. */
__noinline __u32 crc_multiply(__u32 a, __u32 b)
{
	__u32 product = 0;

#pragma nounroll
	for (int i = 0; i < 32; i++, a <<= 1) {
		product ^= b & IF_NEGATIVE((__u64)a << 32);
		b = b >> 1 ^ (CRC32C_POLYNOMIAL & IF_NEGATIVE((__u64)b << 63));
	}
	return product;
}

/* crc_change returns how the CRC of length bytes changes if their first four change by difference. */
static __always_inline __u32 crc_change(__u32 difference, __u32 length)
{
#pragma nounroll
	for (int i = 0; i < LENGTH_BITS; i++)
		if (length >> i & 1)
			difference = crc_multiply(difference, zero_bytes[i]);
	return difference;
}

#define MAX_WALKED_CHUNKS 8

/* unfragmented_length returns the length of an SCTP packet from its first fragment, which has length bytes of it. It assumes
 * that the chunk which the fragment cuts is the last: senders fragment only a chunk that is too large by itself. */
static __always_inline __u32 unfragmented_length(struct context *ctx, __u32 transport, __u32 length)
{
	__u32 end = sizeof(struct sctp_header);
	struct sctp_chunk chunk = {};

#pragma nounroll
	for (int i = 0; i < MAX_WALKED_CHUNKS; i++) {
		if (end >= length || read_frame(ctx, transport + end, &chunk, sizeof(chunk)))
			break;
		end += padded_length(&chunk);
		MERGE(end);
	}
	return end;
}

/* set_sctp_port replaces the source or destination port, and returns 1 if it could. A checksum of 0 stays: the next
 * device will compute it, or the endpoints have agreed to do without (RFC 9653). */
__noinline int set_sctp_port(struct context *ctx, const struct packet *p, __u32 source, __u32 port)
{
	struct sctp_header h = {};
	__u32 was, crc, length;

	if (!p || read_frame(ctx, p->transport, &h, sizeof(h)))
		return 0;

	was = PORTS(&h, source);
	crc = h.crc;
	h.source = source ? port : h.source;
	h.dest = source ? h.dest : port;

	if (PORTS(&h, source) == was)
		return 1;

	length = transport_length(p);
	if (p->flags & PACKET_FIRST_FRAGMENT)
		length = unfragmented_length(ctx, p->transport, length);

	MERGE(length);
	if (crc)
		h.crc ^= crc_change(was ^ PORTS(&h, source), length);

	update_skb_csum(ctx, fold32(replaced32(was, PORTS(&h, source)) + replaced32(crc, h.crc)));
	return !write_frame(ctx, p->transport, &h, sizeof(h));
}
