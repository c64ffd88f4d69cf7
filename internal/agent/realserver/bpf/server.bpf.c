// SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause)
/* The real server's programs. They decapsulate packets for a VIP and pass them to the host, clamp the MSS, and keep
 * closed ports quiet. */
#include "clamp.h"
#include "inner.h"
#include "quiet.h"
#include "reassemble.h"
#include "tunnels.h"

const enum outcome *unused_outcome __attribute__((unused)); /* bpf2go takes it from here */

static __always_inline void count(enum outcome o)
{
	__u32 row = o < OUTCOMES ? o : o - OUTCOME_HOLD_FRAGMENT;
	__u64 *n = o < OUTCOMES ? bpf_map_lookup_elem(&outcomes, &row) : bpf_map_lookup_elem(&more_outcomes, &row);

	if (n)
		++*n;
}

/* check_source drops a tunnel packet whose sender is not one of the configured directors, if there are any. */
static __always_inline enum outcome check_source(struct tunnel *t)
{
	struct limits *set;
	__u32 zero = 0;

	set = bpf_map_lookup_elem(&settings, &zero);
	if (!set)
		return OUTCOME_DROP_INTERNAL;
	if (set->check_sources && !bpf_map_lookup_elem(&sources, &t->source))
		return OUTCOME_DROP_SOURCE;
	return OUTCOMES;
}

/* strip takes the outer headers away and puts the Ethernet header in front of the inner packet. */
static __always_inline enum outcome strip(const struct frame *f, struct tunnel *t)
{
	__be16 protocol = bpf_htons(t->inner_protocol == IPPROTO_IPIP ? ETH_P_IP : ETH_P_IPV6);

	return cut(f, t->inner - ETH_HLEN, protocol) ? t->outcome : OUTCOME_DROP_INTERNAL;
}

/* admit returns OUTCOMES if the packet behind the outer header is for a VIP, and comes from a director. */
static __always_inline enum outcome admit(const struct frame *f, struct tunnel *t)
{
	enum outcome o = parse_tunnel(f, t);

	if (o == OUTCOMES)
		o = parse_inner(f, t);
	return o == OUTCOMES ? check_source(t) : o;
}

/* make_whole handles a fragment. It returns OUTCOMES once the frame and t are those of the whole packet. */
static __always_inline enum outcome make_whole(const struct frame *f, struct tunnel *t)
{
	enum outcome o;

	if (t->header != ETH_HLEN + sizeof(struct iphdr))
		return OUTCOME_PASS_FRAGMENT; /* routers don't fragment IPv6 */
	t->end = t->header + LONGEST_PAYLOAD;
	o = reassemble(f, t->is_first && admit(f, t) == OUTCOMES);
	*t = (struct tunnel){};
	return o == OUTCOMES ? parse_outer(f, t) : o;
}

/* decapsulate changes and drops nothing until it knows that the inner packet is for a VIP. Everything that is not
 * ours passes to the host. */
static __always_inline enum outcome decapsulate(const struct frame *f)
{
	struct tunnel t = {};
	enum outcome o;

	o = parse_outer(f, &t);
	if (o != OUTCOMES && o != OUTCOME_PASS_FRAGMENT)
		return o;
	if (!bpf_map_lookup_elem(&own, &t.destination))
		return OUTCOME_PASS_NOT_OURS;
	if (o == OUTCOME_PASS_FRAGMENT)
		o = make_whole(f, &t);
	if (o == OUTCOMES)
		o = admit(f, &t);
	if (o == OUTCOMES)
		o = verify(f, &t);
	if (o == OUTCOMES)
		o = complete_checksum(f, &t);
	if (o == OUTCOMES)
		o = carry_ecn(f, &t);
	if (o == OUTCOMES)
		o = strip(f, &t);
	return o;
}

SEC("xdp.frags")
int drover_decap(struct xdp_md *ctx)
{
	enum outcome o = decapsulate(&(struct frame){ctx, false});

	count(o);
	return o >= OUTCOME_DROP_SOURCE ? XDP_DROP : XDP_PASS;
}

SEC("tc")
int drover_decap_tc(struct __sk_buff *skb)
{
	enum outcome o = decapsulate(&(struct frame){skb, true});

	count(o);
	return o >= OUTCOME_DROP_SOURCE ? TC_ACT_SHOT : TC_ACT_UNSPEC;
}

SEC("tc")
int drover_clamp(struct __sk_buff *skb)
{
	clamp(skb);
	return TC_ACT_UNSPEC; /* -1, TCX_NEXT: other programs, and then out */
}

SEC("tc")
int drover_quiet(struct __sk_buff *skb)
{
	return is_quiet_refusal(skb) ? TC_ACT_SHOT : TC_ACT_UNSPEC;
}

char _license[] SEC("license") = "Dual BSD/GPL";
