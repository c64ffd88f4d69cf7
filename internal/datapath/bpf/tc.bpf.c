// SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause)
/* The object for TC: the director's path once more (see hook/hook.h), and the hooks that do what XDP can't. It runs over
 * the maps of the director's object.
 *
 * The hooks see all of the host's own traffic. They write packets only by helpers, so the kernel need not unshare
 * a cloned packet before it runs them. */
#define HOOK_TC
#include "director.bpf.c"

#include "local/egress.h"
#include "fragment/pieces.h"

/* send_handed sends a frame that XDP has handed over. XDP has counted it. */
static __always_inline int send_handed(struct __sk_buff *skb, void *frame)
{
	__u32 row = handed_row(frame);
	struct device *d = device_at(row);
	__u64 hop = mac_word(frame);
	__u32 macs[3];
	int verdict;

	if (!d)
		return XDP_DROP;

	verdict = row == ROW_LO ? loop_back(macs) : transmit(skb, macs, d, hop, 0);
	if ((skb->vlan_present && bpf_skb_vlan_pop(skb)) || bpf_skb_store_bytes(skb, 0, macs, sizeof(macs), 0)) {
		finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
		return XDP_DROP;
	}

	return verdict;
}

/* At the ingress of interfaces that run drover_xdp. */
SEC("tc")
int take_from_xdp(struct __sk_buff *skb)
{
	void *data = (void *)(long)skb->data;
	__u64 mac;

	if (data + ETH_HLEN > (void *)(long)skb->data_end)
		return TC_ACT_UNSPEC;

	if (is_carrier(data)) {
		clone_pieces(skb);
		return TC_ACT_SHOT;
	}

	if (is_handed_over(data))
		return handed_row(data) == ROW_ENTRY ? to_entry(skb) : verdict_of(send_handed(skb, data));

	mac = mac_word(data);
	if (skb->tc_index == REPLAYED || is_refused_by_xdp(skb, mac))
		return to_entry(skb);
	if (replay(skb))
		return TC_ACT_SHOT;

	return lacks_receipt(skb, mac) ? to_entry(skb) : TC_ACT_UNSPEC;
}

/* At the egress of all interfaces. */
SEC("tc")
int leave_by_interface(struct __sk_buff *skb)
{
	lend(skb);
	return leave_host(skb);
}

/* At the egress of lo. */
SEC("tc")
int leave_by_lo(struct __sk_buff *skb)
{
	return stay_on_host(skb);
}

/* At the ingress of lo. */
SEC("tc")
int send_segment(struct __sk_buff *skb)
{
	void *data = (void *)(long)skb->data;

	if (is_lent(skb))
		return use_lent(skb);
	if (data + ETH_HLEN <= (void *)(long)skb->data_end && is_carrier(data))
		return unload_carrier(skb);
	return verdict_of(end_detour(skb));
}
