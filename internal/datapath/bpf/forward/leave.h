/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The last step of a packet that is sent: its MACs, and the verdict that takes it to a device. */
#pragma once

#include "forward/hand_over.h"
#include "forward/hop.h"

/* from_here reports whether the packet was made on this host: see local/local.h. */
static __always_inline bool from_here(const struct packet *p)
{
	return AT_TC && p->in == LOOPBACK_IFINDEX;
}

static __always_inline void put_macs(void *data, __u64 destination, __u64 source)
{
	*(pair32 *)data = (__u32)destination;
	*(pair16 *)(data + 4) = (__u16)(destination >> 32);
	*(pair16 *)(data + 6) = (__u16)source;
	*(pair32 *)(data + 8) = (__u32)(source >> 16);
}

#ifdef HOOK_TC

/* transmit puts the MACs on a frame, and returns the verdict for d, the hop's device. For a device without Ethernet
 * headers the kernel takes them off again. */
static __always_inline int transmit(struct context *ctx, void *frame, const struct device *d, __u64 hop, __u8 serial)
{
	if (is_question(hop)) {
		put_macs(frame, expected_mac(ticket_of(hop)), READ(d->mac));
		return ask_kernel(d->ifindex, ticket_of(hop));
	}
	put_macs(frame, hop, READ(d->mac));
	return bpf_redirect(d->ifindex, 0);
}

/* loop_back returns the verdict for a frame that the host is to receive by lo. */
static __always_inline int loop_back(void *frame)
{
	put_macs(frame, 0, 0);
	return bpf_redirect(LOOPBACK_IFINDEX, BPF_F_INGRESS);
}

#else

static __always_inline int transmit(struct context *ctx, void *frame, const struct device *d, __u64 hop, __u8 serial)
{
	__u32 flags = is_question(hop) ? 0 : READ(d->flags);

	put_macs(frame, hop, READ(d->mac));
	if (sends_back(ctx, d, flags))
		return XDP_TX;
	if (takes_redirects(flags))
		return bpf_redirect(d->ifindex, 0);
	return hand_over(frame, HOP_DEVICE(hop), serial);
}

static __always_inline int loop_back(void *frame)
{
	put_macs(frame, 0, 0);
	return hand_over(frame, ROW_LO, 0);
}

#endif

static __always_inline int leave_numbered(struct context *ctx, __u64 hop, enum outcome outcome, __u8 serial)
{
	struct device *d = device_at(HOP_DEVICE(hop));
	void *data = (void *)(long)ctx->data;

	if (!d || data + ETH_HLEN > (void *)(long)ctx->data_end)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (is_repeated_question(hop))
		outcome = OUTCOME_ANSWER_ASK_NEIGHBOUR; /* it is unlikely to arrive */
	return finish(outcome, transmit(ctx, data, d, hop, serial));
}

/* leave sends a finished packet to its next hop, and counts it. */
static __always_inline int leave(struct context *ctx, __u64 hop, enum outcome outcome)
{
	return leave_numbered(ctx, hop, outcome, 0);
}

/* send_made is leave for a packet with headers that we built. GRO must not merge a tunnel's packets between XDP and
 * TC, because the kernel would split them again without new GRE checksums. The packet counter serves as a serial
 * number that keeps them apart. */
static __always_inline int send_made(struct context *ctx, __u64 hop, enum outcome outcome)
{
	__u32 key = outcome;
	__u64 *count = AT_TC ? NULL : bpf_map_lookup_elem(&outcomes, &key);

	return leave_numbered(ctx, hop, outcome, count ? *count : 0);
}

/* into_lo delivers a packet to a client on this host. */
static __always_inline int into_lo(struct context *ctx, enum outcome outcome)
{
	void *data = (void *)(long)ctx->data;

	if (data + ETH_HLEN > (void *)(long)ctx->data_end)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return finish(outcome, loop_back(data));
}

/* answer_by sends an answer, which has its MACs, back by the interface that the packet came in by. */
static __always_inline int answer_by(struct context *ctx, __u32 ifindex, enum outcome outcome)
{
#ifdef HOOK_TC
	if (ifindex == LOOPBACK_IFINDEX)
		return into_lo(ctx, outcome);
#else
	__u32 row = device_row(ifindex);
	struct device *d = device_at(row);
	void *data = (void *)(long)ctx->data;

	if (row && d && sends_back(ctx, d, READ(d->flags)))
		return finish(outcome, XDP_TX);
	if (row && d && !takes_redirects(READ(d->flags)) && data + ETH_HLEN <= (void *)(long)ctx->data_end)
		return finish(outcome, hand_over(data, row, 0));
#endif
	return finish(outcome, bpf_redirect(ifindex, 0));
}
