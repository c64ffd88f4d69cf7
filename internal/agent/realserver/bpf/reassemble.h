/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Reassembling a tunnel's IPv4 packet that a router or ip_vs has fragmented (RFC 791, Section 3.2). The host can't do it,
 * because it has no tunnel to give the result to. It happens at TC, where a frame can grow on any driver.
 *
 * Each fragment is copied, and the one that completes the packet grows into it. Only the first one shows whether the packet
 * is for a VIP. From then on they are held; any that come earlier go to the host too, as they may be its own.
 *
 * Network cards and RPS spread fragments by their addresses alone, so each CPU has its own buffers. */
#pragma once

#include "outer.h"

#define LONGEST_PAYLOAD 2048 /* bytes behind the outer IP header; a power of two */
#define PARTIALS 12
#define PARTIAL_TIME 1000000000ull /* ns */
#define BLOCK_WORDS (LONGEST_PAYLOAD / 8 / 64)

/* A packet whose fragments are arriving. */
struct partial {
	__u64 since; /* 0: free */
	__u64 blocks[BLOCK_WORDS]; /* a bit for each 8 bytes that have arrived */
	__be32 source, destination;
	__be16 id;
	__u8 protocol;
	__u8 ecn;
	__u16 length; /* of the payload, once the last fragment is there */
	__u16 for_vip;
	__u8 payload[LONGEST_PAYLOAD];
};

struct partials {
	struct partial partial[PARTIALS];
	__u8 slack[LONGEST_PAYLOAD]; /* the verifier adds the largest offset and the largest length */
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__uint(value_size, sizeof(struct partials));
} partials SEC(".maps"); /* programs */

/* bounded returns a length of 1 to LONGEST_PAYLOAD unchanged, and shows the verifier that range. */
static __always_inline __u32 bounded(__u32 length)
{
	asm volatile("" : "+r"(length));
	return ((length - 1) & (LONGEST_PAYLOAD - 1)) + 1;
}

/* partial_of returns the buffer of a fragment's packet, or NULL. A packet for a VIP loses its buffer only to another one. */
static __always_inline struct partial *partial_of(const struct iphdr *ip, bool for_vip)
{
	__u32 zero = 0, row = bpf_ntohs(ip->id) % PARTIALS;
	struct partials *all = bpf_map_lookup_elem(&partials, &zero);
	__u64 now = bpf_ktime_get_ns();
	struct partial *p;
	bool in_use;

	asm volatile("" : "+r"(row));
	if (!all || row >= PARTIALS)
		return NULL;

	p = &all->partial[row];
	in_use = p->since && now - p->since < PARTIAL_TIME;
	if (in_use && p->id == ip->id && p->source == ip->saddr && p->destination == ip->daddr && p->protocol == ip->protocol)
		return p;
	if (in_use && p->for_vip && !for_vip)
		return NULL;

	__builtin_memset(p, 0, offsetof(struct partial, payload));
	p->since = now;
	p->source = ip->saddr;
	p->destination = ip->daddr;
	p->id = ip->id;
	p->protocol = ip->protocol;
	return p;
}

/* blocks_below returns one word of the bitmap that has the first n blocks. A global function is verified once. */
__noinline __u64 blocks_below(__u32 n, __u32 word)
{
	if (n / 64 != word)
		return n / 64 > word ? ~0ull : 0;
	return (1ull << n % 64) - 1;
}

/* take_blocks marks a range of 8-byte blocks as received. It takes none, and returns false, if any of them is. */
static __always_inline bool take_blocks(struct partial *p, __u32 first, __u32 end)
{
	__u64 taken = 0;

	for (__u32 i = 0; i < BLOCK_WORDS; i++)
		taken |= p->blocks[i] & blocks_below(end, i) & ~blocks_below(first, i);
	for (__u32 i = 0; i < BLOCK_WORDS && !taken; i++)
		p->blocks[i] |= blocks_below(end, i) & ~blocks_below(first, i);
	return !taken;
}

static __always_inline bool is_complete(const struct partial *p)
{
	__u64 differs = !p->length;

	for (__u32 i = 0; i < BLOCK_WORDS; i++)
		differs |= p->blocks[i] ^ blocks_below((p->length + 7) / 8, i);
	return !differs;
}

/* grow_into turns the frame of a fragment into that of its whole packet. */
static __always_inline bool grow_into(const struct frame *f, struct iphdr *ip, struct partial *p)
{
	ip->tos |= p->ecn; /* a congestion mark on any fragment counts (RFC 3168, Section 5.3) */
	ip->tot_len = bpf_htons(sizeof(*ip) + p->length);
	ip->frag_off = 0;
	ip->check = 0;
	ip->check = fold(bpf_csum_diff(NULL, 0, (void *)ip, sizeof(*ip), 0));
	return !bpf_skb_change_tail(skb_of(f), ETH_HLEN + sizeof(*ip) + p->length, 0) &&
	       store(f, ETH_HLEN, ip, sizeof(*ip)) &&
	       store(f, ETH_HLEN + sizeof(*ip), p->payload, bounded(p->length));
}

/* add_fragment returns OUTCOMES if the frame has become the whole packet. for_vip is true only for a first fragment. */
static __always_inline enum outcome add_fragment(const struct frame *f, bool for_vip)
{
	struct partial *p;
	struct iphdr ip;
	__u32 offset, length;
	bool last;

	if (!load(f, ETH_HLEN, &ip, sizeof(ip)))
		return OUTCOME_PASS_FRAGMENT;

	offset = (bpf_ntohs(ip.frag_off) & IP_OFFSET) * 8;
	length = bpf_ntohs(ip.tot_len) - sizeof(ip);
	last = !(ip.frag_off & bpf_htons(IP_MORE_FRAGMENTS));
	if (!length || length > LONGEST_PAYLOAD || offset + length > LONGEST_PAYLOAD || (!last && length % 8) ||
	    (!offset && !for_vip) || ETH_HLEN + sizeof(ip) + length > length_of(f))
		return OUTCOME_PASS_FRAGMENT;

	p = partial_of(&ip, for_vip);
	if (!p)
		return OUTCOME_PASS_FRAGMENT;

	p->for_vip |= for_vip;
	if (!(last && p->length) && take_blocks(p, offset / 8, (offset + length + 7) / 8)) {
		if (!load(f, ETH_HLEN + sizeof(ip), p->payload + bounded(offset + 1) - 1, bounded(length)))
			return OUTCOME_DROP_INTERNAL;
		p->ecn |= ip.tos & ECN_MASK;
		p->length |= last ? offset + length : 0;
	}

	if (!is_complete(p))
		return p->for_vip ? OUTCOME_HOLD_FRAGMENT : OUTCOME_PASS_FRAGMENT;

	p->since = 0;
	return grow_into(f, &ip, p) ? OUTCOMES : OUTCOME_DROP_REASSEMBLY;
}

/* reassemble is a global function, so that the verifier walks through it once. */
__noinline int reassemble(struct __sk_buff *skb, bool for_vip)
{
	return add_fragment(&(struct frame){skb, true}, for_vip);
}
