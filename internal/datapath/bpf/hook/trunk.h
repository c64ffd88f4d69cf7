/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The XDP program of a trunk: a card or bond with VLANs. It does for XDP what the kernel's VLAN devices do for TC. It takes
 * the tag off, and runs the path as if the frame had come by the VLAN's interface. The path knows no tags, and hands each
 * frame for a VLAN over to TC. This program catches those frames, tags them, and sends them itself.
 *
 * Any other frame that goes on to the host gets its own tag back, and meets take_from_xdp at the VLAN's interface.
 * Untagged frames are left to TC, because a card that strips tags makes all frames look untagged. */
#pragma once

#include "hook/own_mac.h"
#include "hook/stages.h"
#include "forward/leave.h"
#include "maps/vlan.h"

#define VLAN_HLEN 4

/* The head of a frame with a tag (IEEE 802.1Q, Section 9.5). The EtherType of its payload follows. */
struct tagged {
	pair32 macs[3];
	__be16 tpid;
	__be16 tci;
};

static __always_inline void copy_macs(pair32 *to, const pair32 *from)
{
	to[0] = from[0];
	to[1] = from[1];
	to[2] = from[2];
}

/* drop counts a frame that this program drops, and returns the verdict. */
static __always_inline int drop(enum outcome outcome)
{
	finish(outcome, XDP_DROP);
	return XDP_DROP;
}

/* pop_tag takes the tag off a frame that has this head. */
static __always_inline bool pop_tag(struct context *ctx, const struct tagged *head)
{
	pair32 *macs;

	if (bpf_xdp_adjust_head(ctx, VLAN_HLEN))
		return false;

	macs = (void *)(long)ctx->data;
	if ((void *)(macs + 3) > (void *)(long)ctx->data_end)
		return false;

	copy_macs(macs, head->macs);
	return true;
}

/* push_tag replaces the MACs of an untagged frame with this head. */
static __always_inline bool push_tag(struct context *ctx, const struct tagged *head)
{
	struct tagged *frame;

	if (bpf_xdp_adjust_head(ctx, -VLAN_HLEN))
		return false;

	frame = (void *)(long)ctx->data;
	if ((void *)(frame + 1) > (void *)(long)ctx->data_end)
		return false;

	*frame = *head;
	return true;
}

/* run_path returns the path's verdict. A tail call ends only the function that makes it, so this one returns to its caller.
 * Neither tool knows that: MERGE keeps the compiler from taking the verdict for a constant, and a global function the verifier. */
__noinline int run_path(struct context *ctx, bool may_be_quick)
{
	int without_stages = XDP_PASS; /* the host stays reachable */

	if (may_be_quick)
		jump(ctx, STAGE_ENTRY);
	else
		jump(ctx, STAGE_FULL);

	MERGE(without_stages);
	return without_stages;
}

/* send_by_vlan gives the head of a frame that the path has handed over its source MAC and tag, and returns the verdict that
 * sends it. It returns XDP_PASS, and changes nothing, if TC must send the frame. */
static __always_inline int send_by_vlan(struct tagged *head, __u32 arrival)
{
	struct device *vlan = device_at(handed_row(head));
	__u64 hop = mac_word((void *)head);
	struct device *trunk;
	union vlan_exit out;
	__u32 flags;
	int verdict;

	if (!vlan || is_question(hop))
		return XDP_PASS;

	out = vlan_exit(READ(vlan->ifindex));
	trunk = device_at(out.trunk);
	if (!out.word || !trunk)
		return XDP_PASS;

	flags = READ(trunk->flags);
	if (takes_tx(flags) && out.trunk == vlan_exit(arrival).trunk)
		verdict = XDP_TX;
	else if (takes_redirects(flags))
		verdict = bpf_redirect(READ(trunk->ifindex), 0);
	else
		return XDP_PASS;

	put_macs(head, hop, READ(vlan->mac));
	head->tci = out.tci;
	return verdict;
}

/* tag_again tags a frame that the path has passed, and returns its verdict. arrival is the VLAN that it came by, with tci. */
static __always_inline int tag_again(struct context *ctx, __u32 arrival, __be16 tci)
{
	struct tagged head = { .tpid = bpf_htons(ETH_P_8021Q), .tci = tci };
	pair32 *macs = (void *)(long)ctx->data;
	int verdict;

	if ((void *)(macs + 3) > (void *)(long)ctx->data_end)
		return drop(OUTCOME_DROP_INTERNAL);

	copy_macs(head.macs, macs);
	verdict = is_handed_over(&head) ? send_by_vlan(&head, arrival) : XDP_PASS;

	return push_tag(ctx, &head) ? verdict : drop(OUTCOME_DROP_RESIZE);
}

/* leave_alone passes a frame to TC as it is, unless the frame has the mark that TC trusts. */
static __always_inline int leave_alone(struct context *ctx)
{
	struct {
		__u16 before; /* aligns the note, as the stack requires */
		struct ethhdr eth;
	} __attribute__((aligned(8))) h;

	if (!read_frame(ctx, 0, &h.eth, sizeof(h.eth)) && is_handed_over(&h.eth))
		return drop(OUTCOME_DROP_FORGED);
	return XDP_PASS;
}

SEC(HOOK_SECTION)
int drover_xdp_vlan(struct context *ctx)
{
	struct tagged *frame = (void *)(long)ctx->data;
	__u32 *current = current_vlan();
	struct tagged head;
	bool is_own;
	__u32 vlan;
	int verdict;

	if (!current || (void *)frame + ETH_HLEN + VLAN_HLEN > (void *)(long)ctx->data_end)
		return leave_alone(ctx);
	if (frame->tpid != bpf_htons(ETH_P_8021Q) || is_handed_over(frame))
		return leave_alone(ctx);

	vlan = vlan_entrance(ingress_ifindex_of(ctx), bpf_ntohs(frame->tci));
	MERGE(vlan);
	if (!vlan)
		return XDP_PASS;

	/* The short path caches its check of the MAC by port, and the VLANs of a port may have different MACs. */
	is_own = is_own_mac(ctx, vlan, mac_word((void *)frame));

	head = *frame;
	if (!pop_tag(ctx, &head))
		return drop(OUTCOME_DROP_RESIZE);

	*current = vlan;
	verdict = run_path(ctx, is_own);
	*current = 0;

	return verdict == XDP_PASS ? tag_again(ctx, vlan, head.tci) : verdict;
}
