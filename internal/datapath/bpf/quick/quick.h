/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The short path, for most packets: a plain frame of an established connection, whose next hop is known. Its other
 * parts open connections (quick_open.h), change their states (quick_change.h), and forward floods (quick_flood.h).
 *
 * It checks everything before it writes anything, and leaves each exception to the full path. TestQuickAsFull
 * compares the two. See docs/design/packets.md#the-short-path. */
#pragma once

#include "quick/quick_access.h"
#include "quick/quick_send.h"

static __always_inline int try_change(struct context *ctx)
{
	jump(ctx, STAGE_CHANGE);
	return FULL_PATH;
}

static __always_inline int try_open(struct context *ctx, struct plain f, const struct control *k)
{
	if (READ(k->uses) & USES_MARKS)
		return FULL_PATH;

	/* A flood's first SYN sets overflow. Testing that first saves each ordinary SYN a lookup ahead of its prefetch. */
	if (unlikely(READ(k->overflow)) && is_flooded(k)) {
		prefetch_set(plain_hash(f, SOURCE));
		jump(ctx, STAGE_FLOOD);
		return FULL_PATH;
	}

	prefetch_home_and_port(plain_hash(f, SOURCE));
	jump(ctx, STAGE_OPEN);
	return FULL_PATH;
}

static __always_inline int quick_to_server(struct context *ctx, struct plain f, struct conn *c, __u32 index, __u64 state,
					   const struct control *k)
{
	__u32 slot = c->dest, now, rule = NO_RULE;
	struct lane *l;

	if (needs_full_path(state) || is_ftp_control(c, state))
		return FULL_PATH;

	l = usable_lane(ctx, f, state, slot, k);
	if (!l)
		return is_changing(f, state) ? try_change(ctx) : FULL_PATH;
	if (is_standby(&c->vaddr, k))
		return FULL_PATH;

	now = READ(k->now);
	if (unlikely(READ(k->uses) & USES_ACCESS)) {
		rule = admitting_rule(ctx, index, state, k);
		if (rule == DENIED || !touch(c, state, now))
			return FULL_PATH;
		count_quick_hit(rule);
	} else if (!touch(c, state, now)) {
		return FULL_PATH;
	}

	return send_by_lane(ctx, f, l, c, index, state, slot, k);
}

static __always_inline int quick_to_client(struct context *ctx, struct plain f, struct reply r, const struct control *k)
{
	__u64 state = r.state, hop;
	struct device *device;
	struct conn *c = r.c;
	struct dest *d = r.d;

	if (!d || needs_full_path(state) || is_ftp_control(c, state))
		return FULL_PATH;
	if (f.protocol == IPPROTO_UDP && state & STATE_FLAG_CONTROLLED)
		return FULL_PATH; /* the full path must mark its template as assured */
	if (!is_usual(state, f.protocol, d, k))
		return is_changing(f, state) ? try_change(ctx) : FULL_PATH;

	hop = READ(c->hop);
	device = client_device(ctx, f, c, hop, k);
	if (!device || !touch(c, state, READ(k->now)))
		return FULL_PATH;

	return send_reply(ctx, f, r, device, hop);
}

#define SERVER_PORTS 10240 /* most servers listen below this port, and most clients connect from above it */

/* looks_like_reply reports whether the frame goes from a low port to a higher one. It decides only which lookup comes
 * first. With mark rules, the order matters: one tuple can be both a request and a reply. */
static __always_inline bool looks_like_reply(struct plain f, const struct control *k)
{
	const __u8 *high = (void *)plain_ports(f); /* the ports' high bytes are 0 and 2 */

	return high[0] < high[2] && high[0] < SERVER_PORTS >> 8 && !(READ(k->uses) & USES_MARKS);
}

static __always_inline int quick_as(struct context *ctx, struct plain f, void *end)
{
	struct control *k;
	struct reply r;
	struct conn *c;
	__u32 index;

	if (!is_plain(ctx, f, end))
		return FULL_PATH;
	k = control();
	if (!k || READ(k->watch))
		return FULL_PATH;
	if (f.protocol == IPPROTO_TCP && unlikely(plain_flags(f) != TCP_ACK)) {
		if (plain_flags(f) != TCP_SYN)
			return plain_flags(f) & TCP_SYN ? FULL_PATH : try_change(ctx);
		return try_open(ctx, f, k);
	}
	if (unlikely(looks_like_reply(f, k))) {
		r = find_reply(f, k);
		if (r.d)
			goto reply;
	}
	prefetch_binding(f, k);
	c = conn_of_client(f, SOURCE, &index, k);
	if (c) {
		__u64 state = READ_ACQUIRE(c->state);

		if (is_request(f, c))
			return quick_to_server(ctx, f, c, index, state, k);
	}
	r = find_reply(f, k);
reply:
	return quick_to_client(ctx, f, r, k);
}

static __always_inline int quick(struct context *ctx)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	struct ipv6hdr *v6 = data + ETH_HLEN;
	struct iphdr *v4 = data + ETH_HLEN;
	__be16 type;

	if ((void *)(v4 + 1) > end || has_tag(ctx))
		return FULL_PATH;

	type = *(pair16 *)(data + 2 * ETH_ALEN);
	if (likely(type == bpf_htons(ETH_P_IP) && v4->protocol == IPPROTO_TCP))
		return quick_as(ctx, (struct plain){ data, FAMILY_V4, IPPROTO_TCP }, end);
	if (type == bpf_htons(ETH_P_IP) && v4->protocol == IPPROTO_UDP)
		return quick_as(ctx, (struct plain){ data, FAMILY_V4, IPPROTO_UDP }, end);
	if (type == bpf_htons(ETH_P_IPV6) && v6->nexthdr == IPPROTO_TCP)
		return quick_as(ctx, (struct plain){ data, FAMILY_V6, IPPROTO_TCP }, end);
	if (type == bpf_htons(ETH_P_IPV6) && v6->nexthdr == IPPROTO_UDP)
		return quick_as(ctx, (struct plain){ data, FAMILY_V6, IPPROTO_UDP }, end);

	return FULL_PATH;
}
