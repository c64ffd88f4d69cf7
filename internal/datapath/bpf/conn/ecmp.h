/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Services that several directors serve at once (SERVICE_ECMP). A packet without a connection may belong to one that a
 * peer has opened and not synced yet. The host would reset it. mh finds the peer's server by itself; with any other
 * scheduler its sender waits for the sync: see unknown.h. */
#pragma once

#include "icmp/relay_error.h"
#include "schedule/stateless.h"

/* knows_peers_choice reports whether the scheduler picks what a peer has picked. That is doubtful while connections are
 * awaited, for example because they lead to a server that this director lacks. No scheduler knows the peer's local
 * address and port, which FULLNAT needs. */
static __always_inline bool knows_peers_choice(const struct service *s, const struct control *k)
{
	struct block_head *head = s->scheduler == SCHED_MH && !READ(k->await) ? block_head(s) : NULL;

	return head && !(READ(head->rule) & RULE_BINDS);
}

/* without_peers_entry ends a packet that belongs to a connection which is not in the table. It returns 0 if the packet
 * may open a connection. An ICMP error opens none: its entry would hide the peer's. */
static __always_inline int without_peers_entry(struct context *ctx, struct scratch *s, const struct control *k)
{
	const struct packet *p = &s->packet;

	if (p->flags & PACKET_QUOTED) {
		if (knows_peers_choice(&s->service, k))
			return without_entry(ctx, s, OUTCOME_FORWARD_ICMP);
		return finish(OUTCOME_DROP_AWAIT, XDP_DROP);
	}

	if (p->protocol == IPPROTO_UDP)
		return 0;
	if (!(p->flags & PACKET_RST) && (p->flags & PACKET_SYN || knows_peers_choice(&s->service, k)))
		return 0;

	return overflowed() ? without_entry(ctx, s, OUTCOME_PASS_NO_CONN) : no_connection(ctx, s, k);
}

/* relay_by_hash sends an ICMP error to the server that mh picks for the connection which it quotes. */
static __always_inline int relay_by_hash(struct context *ctx, struct scratch *s)
{
	const struct packet *p = &s->packet;
	__u32 slot = pick_maglev(&s->service, p);
	struct dest *d = dest_at(slot);
	enum resolved found;
	__u64 hop;
	__u32 mtu;

	if (!slot || !d || !serves(d, &s->key) || sees_replies(d->forwarding))
		return finish(OUTCOME_DROP_AWAIT, XDP_DROP);

	count_in(slot, p->length);
	if (d->flags & DEST_LOCAL)
		return finish(OUTCOME_PASS_LOCAL_SERVER, XDP_PASS);
	if (d->forwarding == FORWARD_TUNNEL)
		return into_tunnel(ctx, p, slot, OUTCOME_FORWARD_ICMP);

	found = resolve_dest(ctx, d, now_ms(), &hop, &mtu);
	return found == HOP_FOUND ? relay(ctx, p, NULL, hop) : unresolved(found);
}
