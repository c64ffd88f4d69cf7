/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Putting fragments in order, at TC ingress: see hold.h. */
#pragma once

#include "fragment/hold.h"

#ifdef HOOK_TC

/* The tc_index of a reinjected fragment. No frame from the wire has it. */
#define REPLAYED 0xd70f

/* read_fragment reports whether the packet is a fragment, and fills in its key and whether it is the first. */
static __always_inline bool read_fragment(struct __sk_buff *skb, struct fragment_key *key, bool *first)
{
	struct chain c = {};
	struct iphdr v4;
	__u8 next;

	if (skb->protocol == bpf_htons(ETH_P_IP)) {
		if (bpf_skb_load_bytes(skb, ETH_HLEN, &v4, sizeof(v4)) ||
		    !(v4.frag_off & bpf_htons(IP_MORE_FRAGMENTS | IP_OFFSET)))
			return false;
		set_v4(&key->source, v4.saddr);
		set_v4(&key->destination, v4.daddr);
		key->id = v4.id;
		key->protocol = v4.protocol;
		*first = !(v4.frag_off & bpf_htons(IP_OFFSET));
		return true;
	}

	if (skb->protocol != bpf_htons(ETH_P_IPV6) ||
	    read_frame(skb, ETH_HLEN + offsetof(struct ipv6hdr, nexthdr), &next, sizeof(next)) || !is_extension(next))
		return false;
	if (!read_chain(skb, ETH_HLEN, FAMILY_V6, &c) || !c.is_fragment)
		return false;

	key->id = c.id;
	key->protocol = 0;
	*first = !c.is_later;
	return !read_frame(skb, ETH_HLEN + offsetof(struct ipv6hdr, saddr), &key->source, sizeof(key->source)) &&
	       !read_frame(skb, ETH_HLEN + offsetof(struct ipv6hdr, daddr), &key->destination, sizeof(key->destination));
}

struct replay {
	struct __sk_buff *skb;
	struct fragment_key key;
	__u32 now;
	__u32 oldest; /* slot of the ring */
};

/* replay_one reinjects the frame in one slot of the ring, if it belongs to the datagram. It overwrites the skb to do
 * so. */
static long replay_one(__u32 i, struct replay *r)
{
	__u32 at = (r->oldest + i) % HELD_SLOTS;
	struct held *h = bpf_map_lookup_elem(&held_fragments, &at);
	__u32 length;

	if (!h || READ_ACQUIRE(h->state) != HELD_FULL || !same_key(&h->key, &r->key) || r->now - h->at >= HELD_TIME)
		return 0;
	if (__sync_val_compare_and_swap(&h->state, HELD_FULL, HELD_BUSY) != HELD_FULL)
		return 0;

	length = h->length;
	MERGE(length);
	length = ((length - 1) & (HELD_FRAME - 1)) + 1;
	if (!bpf_skb_change_tail(r->skb, length, 0) &&
	    !bpf_skb_store_bytes(r->skb, 0, h->frame, length, BPF_F_RECOMPUTE_CSUM))
		bpf_clone_redirect(r->skb, r->skb->ifindex, BPF_F_INGRESS);

	__sync_lock_test_and_set(&h->state, HELD_FREE);
	return 0;
}

/* replay reinjects a fragment of a datagram that has held fragments and, if it is the first, those after it. If it
 * returns true, the packet is consumed. */
__noinline int replay(struct __sk_buff *skb)
{
	struct replay r = { .skb = skb };
	struct recorder *ring;
	struct awaited *w;
	__u32 zero = 0;
	bool first = false;

	if (!read_fragment(skb, &r.key, &first))
		return false;

	r.now = now_ms();
	w = find_awaited(&r.key, r.now);
	ring = bpf_map_lookup_elem(&recorders, &zero);
	if (!w || !READ(w->in) || !ring)
		return false;

	skb->tc_index = REPLAYED;
	bpf_skb_pull_data(skb, skb->len);
	bpf_clone_redirect(skb, skb->ifindex, BPF_F_INGRESS);
	r.oldest = READ(ring->held) % HELD_SLOTS;

	if (first)
		bpf_loop(HELD_SLOTS, replay_one, &r, 0);

	return true;
}

/* was_replayed reports whether the packet was reinjected. It clears the marker, because the next director may be on
 * this machine. */
static __always_inline bool was_replayed(struct context *ctx)
{
	if (ctx->tc_index != REPLAYED)
		return false;
	ctx->tc_index = 0;
	return true;
}

/* put_in_order finishes a fragment that has to be reinjected. */
static __always_inline int put_in_order(struct context *ctx)
{
	return finish(replay(ctx) ? OUTCOME_HOLD_REPLAY : OUTCOME_DROP_FRAGMENT, XDP_DROP);
}

#else

static __always_inline bool was_replayed(struct context *ctx)
{
	return false;
}

static __always_inline int put_in_order(struct context *ctx)
{
	return finish(OUTCOME_HOLD_REPLAY, XDP_PASS); /* to take_from_xdp */
}

#endif
