/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The Internet checksum, and its incremental update (RFC 1624, Equation 3). */
#pragma once

#include "hook/hook.h"
#include "maps/types.h"

/* fold48 is fold for a sum below 2^48. The factor is (2^64 - 1) / 0xffff, so the product's top 16 bits are the sum modulo
 * 0xffff, with 0xffff for a multiple other than 0. */
static __always_inline __sum16 fold48(__u64 sum)
{
	return (__sum16)~(sum * 0x0001000100010001ull >> 48);
}

/* fold returns the checksum for a one's complement sum. */
static __always_inline __sum16 fold(__u64 sum)
{
	return fold48((sum & 0xffffffff) + (sum >> 32));
}

/* replaced32 returns what to add to a checksum's complement when the value from is replaced by to. */
static __always_inline __u64 replaced32(__be32 from, __be32 to)
{
	return (__u64)(__u32)~from + to;
}

static __always_inline __u64 replaced16(__be16 from, __be16 to)
{
	return (__u64)(__u16)~from + to;
}

static __always_inline __u64 replaced_addr(const union addr *from, const union addr *to)
{
	return replaced32(from->word[0], to->word[0]) + replaced32(from->word[1], to->word[1]) +
	       replaced32(from->word[2], to->word[2]) + replaced32(from->word[3], to->word[3]);
}

/* adjusted returns a checksum after a change. gain is a sum of fewer than 2^15 words of 32 bits. */
static __always_inline __sum16 adjusted(__sum16 check, __u64 gain)
{
	return fold48((__u64)(__u16)~check + gain);
}

/* fold32 folds a one's complement sum into 32 bits. */
static __always_inline __u32 fold32(__u64 sum)
{
	sum = (sum & 0xffffffff) + (sum >> 32);
	return (sum & 0xffffffff) + (sum >> 32);
}

/* update_skb_csum adjusts the network card's sum of the whole IP packet (CHECKSUM_COMPLETE), if there is one. */
static __always_inline void update_skb_csum(struct context *ctx, __u32 gain)
{
#ifdef HOOK_TC
	bpf_csum_update(ctx, gain);
#endif
}
