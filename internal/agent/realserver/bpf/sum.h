/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The sum of a stretch of the packet, however many buffers it lies in. */
#pragma once

#include "frame.h"

#define SUM_FAILED (~0ULL)

/* sum_in_pieces sums a range of the frame piece by piece, because bpf_csum_diff takes at most 512 bytes, in whole
 * words. */
static __always_inline __u64 sum_in_pieces(const struct frame *f, __u32 offset, __u32 length)
{
	struct piece *piece;
	__u32 zero = 0;
	__s64 sum = 0;

	piece = bpf_map_lookup_elem(&pieces, &zero);
	if (!piece)
		return SUM_FAILED;

	for (int i = 0; i < 65536 / PIECE && length >= PIECE; i++) {
		if (!load(f, offset, piece->byte, PIECE))
			return SUM_FAILED;
		sum = bpf_csum_diff(NULL, 0, (__be32 *)piece->byte, PIECE, sum);
		offset += PIECE;
		length -= PIECE;
	}

	if (!length)
		return sum;

	/* length is 1 to 511. The mask shows that to the verifier, and the barrier keeps the compiler from dropping it. */
	asm volatile("" : "+r"(length));
	length = ((length - 1) & (PIECE - 1)) + 1;
	if (!load(f, offset, piece->byte, length))
		return SUM_FAILED;

	for (int i = 0; i < 3; i++)
		piece->byte[length + i] = 0;

	return bpf_csum_diff(NULL, 0, (__be32 *)piece->byte, (length + 3) & ~3, sum);
}

/* Global functions, so that the verifier walks through the loop once. */
__noinline __u64 sum_at_xdp(struct xdp_md *ctx, __u32 offset, __u32 length)
{
	return sum_in_pieces(&(struct frame){ctx, false}, offset, length);
}

__noinline __u64 sum_at_tc(struct __sk_buff *skb, __u32 offset, __u32 length)
{
	return sum_in_pieces(&(struct frame){skb, true}, offset, length);
}

/* sum_of returns the one's complement sum of length bytes from an offset of the frame on; SUM_FAILED if
 * the frame is shorter. */
static __always_inline __u64 sum_of(const struct frame *f, __u32 offset, __u32 length)
{
	return f->at_tc ? sum_at_tc(f->ctx, offset, length) : sum_at_xdp(f->ctx, offset, length);
}
