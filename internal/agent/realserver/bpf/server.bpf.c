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

/* make_whole handles a fragment, at TC. It returns OUTCOMES once the frame and t are those of the whole packet. */
static __always_inline enum outcome make_whole(const struct frame *f, struct tunnel *t)
{
	enum outcome o;

	if (t->header != ETH_HLEN + sizeof(struct iphdr))
		return OUTCOME_PASS_FRAGMENT; /* routers don't fragment IPv6 */
	t->end = t->header + LONGEST_PAYLOAD;
	o = reassemble(f->ctx, t->is_first && admit(f, t) == OUTCOMES);
	*t = (struct tunnel){};
	return o == OUTCOMES ? parse_outer(f, t) : o;
}

/* shows_tunnel tells a tunnel's packet from the other UDP and fragments that parse_outer lets through. */
static __always_inline bool shows_tunnel(const struct frame *f, const struct tunnel *t, bool is_fragment)
{
	struct udphdr udp;
	__u16 port;

	if (t->protocol != IPPROTO_UDP)
		return t->protocol != IPPROTO_FRAGMENT;
	if ((is_fragment && !t->is_first) || !load(f, t->header, &udp, sizeof(udp)))
		return false;

	port = bpf_ntohs(udp.dest);
	return bpf_map_lookup_elem(&gue_ports, &port);
}

/* parse_own parses the outer header. It returns OUTCOMES, or OUTCOME_PASS_FRAGMENT, if that is for this server. */
static __always_inline enum outcome parse_own(const struct frame *f, struct tunnel *t)
{
	enum outcome o = parse_outer(f, t);

	if (o != OUTCOMES && o != OUTCOME_PASS_FRAGMENT)
		return o;
	if (bpf_map_lookup_elem(&own, &t->destination))
		return o;
	return shows_tunnel(f, t, o == OUTCOME_PASS_FRAGMENT) ? OUTCOME_PASS_NOT_OURS : OUTCOME_PASS_OTHER;
}

/* unpack turns an admitted frame into that of its inner packet. Nothing is changed before it. */
static __always_inline enum outcome unpack(const struct frame *f, struct tunnel *t)
{
	enum outcome o = verify(f, t);

	if (o == OUTCOMES)
		o = complete_checksum(f, t);
	if (o == OUTCOMES)
		o = carry_ecn(f, t);
	return o == OUTCOMES ? strip(f, t) : o;
}

/* XDP reads every buffer of a frame, but can cut only from the first one, and grow a frame only as far as the driver
 * lets it. So it leaves two kinds of frames to drover_decap_rest, unchanged and uncounted: fragments, and those whose
 * outer headers are not all in the first buffer. */
SEC("xdp.frags")
int drover_decap(struct xdp_md *ctx)
{
	const struct frame f = { ctx, false };
	struct tunnel t = {};
	enum outcome o = parse_own(&f, &t);

	if (o == OUTCOME_PASS_FRAGMENT)
		return XDP_PASS;
	if (o == OUTCOMES)
		o = admit(&f, &t);
	if (o == OUTCOMES && !first_buffer_has(ctx, t.inner))
		return XDP_PASS;
	if (o == OUTCOMES)
		o = unpack(&f, &t);

	count(o);
	return o >= OUTCOME_DROP_SOURCE ? XDP_DROP : XDP_PASS;
}

/* decapsulate_at_tc does all the work, whatever XDP has done before. Everything that is not ours passes to the host. */
static __always_inline enum outcome decapsulate_at_tc(struct __sk_buff *skb, bool *was_fragment)
{
	const struct frame f = { skb, true };
	struct tunnel t = {};
	enum outcome o = parse_own(&f, &t);

	*was_fragment = o == OUTCOME_PASS_FRAGMENT;
	if (*was_fragment)
		o = make_whole(&f, &t);
	if (o == OUTCOMES)
		o = admit(&f, &t);

	return o == OUTCOMES ? unpack(&f, &t) : o;
}

static __always_inline int verdict_at_tc(enum outcome o)
{
	return o >= OUTCOME_DROP_SOURCE ? TC_ACT_SHOT : TC_ACT_UNSPEC;
}

SEC("tc")
int drover_decap_tc(struct __sk_buff *skb)
{
	bool was_fragment;
	enum outcome o = decapsulate_at_tc(skb, &was_fragment);

	count(o);
	return verdict_at_tc(o);
}

static __always_inline void count_left_to_tc(void)
{
	__u32 zero = 0;
	__u64 *n = bpf_map_lookup_elem(&left_to_tc, &zero);

	if (n)
		++*n;
}

/* drover_decap_rest is drover_decap_tc for an interface at XDP. It sees all that XDP passes, and so needs no note from
 * there: a packet that is unpacked already is for a VIP, and no tunnel ends at a VIP. */
SEC("tc")
int drover_decap_rest(struct __sk_buff *skb)
{
	bool was_fragment;
	enum outcome o = decapsulate_at_tc(skb, &was_fragment);
	bool passes = o >= OUTCOME_PASS_OTHER && o < OUTCOME_DROP_SOURCE;

	if (passes && !was_fragment)
		return TC_ACT_UNSPEC; /* XDP has counted it */

	count(o);
	if (!was_fragment)
		count_left_to_tc();

	return verdict_at_tc(o);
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
