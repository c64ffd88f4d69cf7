/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Servers and clients on this host.
 *
 * A packet for a local server is passed to the host: unchanged for direct routing and tunnels, or with the server's
 * address and port for NAT. Locally generated packets cross no ingress hook, so a program at TC egress translates
 * the NAT replies back to the VIP.
 *
 * A local client reaches a local VIP through lo, where a program at TC egress sends packets for a service down the
 * path. Replies to that client are injected into lo, because the host would refuse its own address as a source on
 * any other device. That includes a server's direct reply: see local_client.h. */
#pragma once

#include "local/local_client.h"

/* to_host delivers a packet to a server on this host. */
static __always_inline int to_host(struct context *ctx, const struct packet *p, const struct dest *d,
				   __be16 port, __u32 forwarding)
{
	if (forwarding != FORWARD_MASQ)
		return finish(OUTCOME_PASS_LOCAL_SERVER, XDP_PASS);
	/* The host accepts no packet for 127.0.0.1 from outside, and ip_vs delivers none either. */
	if (d->flags & DEST_LOOPBACK && !from_here(p))
		return finish(OUTCOME_DROP_LOOPBACK, XDP_DROP);
	if (!translate(ctx, p, false, &d->addr, port))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return finish(OUTCOME_PASS_LOCAL_SERVER, XDP_PASS);
}

/* deliver sends a packet to its server, wherever that is. */
static __always_inline int deliver(struct context *ctx, const struct packet *p, struct dest *d, __u32 slot,
				   __be16 port, __u32 forwarding, __u32 now)
{
	if (d->flags & DEST_LOCAL)
		return to_host(ctx, p, d, port, forwarding);
	if (from_here(p) && !ask_for_client(ctx, p, slot, forwarding == FORWARD_MASQ ? port : 0))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (forwarding == FORWARD_TUNNEL)
		return into_tunnel(ctx, p, slot, OUTCOME_FORWARD_TUNNEL);
	return to_server(ctx, p, d, port, forwarding, now);
}

/* deliver_on is deliver for a packet that has a connection. state is the connection's state word. */
static __always_inline int deliver_on(struct context *ctx, const struct packet *p, const struct conn *c, __u32 index,
				      struct dest *d, __u64 state, __u32 now)
{
	if (is_fullnat(state))
		return into_fullnat(ctx, p, c, index, OUTCOME_FORWARD_FULLNAT_IN);
	return deliver(ctx, p, d, c->dest, server_port(c, d, state), STATE_FORWARD(state), now);
}
