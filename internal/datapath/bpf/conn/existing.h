/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A packet of a known connection. */
#pragma once

#include "admit/access.h"
#include "observe/count.h"
#include "forward/forward.h"
#include "local/local.h"
#include "hook/own_mac.h"
#include "observe/sample.h"
#include "splice/splice_state.h"
#include "conn/unknown.h"

/* server_gone drops a packet whose server was deleted. With expire_nodest_conn, it ends the connection and treats
 * the packet as new instead. reschedule_conn does that only for a SYN and for UDP, so an open TCP connection can
 * wait for its server to return. */
static __always_inline int server_gone(struct context *ctx, const struct packet *p, __u32 index,
				       const struct control *k)
{
	bool is_new = p->protocol == IPPROTO_UDP || p->flags & PACKET_SYN;

	if (!tuned(k, TUNE_EXPIRE_NODEST_CONN) && !(is_new && tuned(k, TUNE_RESCHEDULE_CONN)))
		return finish(OUTCOME_DROP_SERVER_GONE, XDP_DROP);
	expire(index);
	return tail_call_packet(ctx, p, STAGE_NEW);
}

static __always_inline int from_client(struct context *ctx, const struct packet *p, struct conn *c,
				       __u32 index, const struct control *k)
{
	__u32 slot = c->dest;
	struct dest *d = dest_at(slot);
	__u64 state;

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (!(d->flags & DEST_AVAILABLE))
		return server_gone(ctx, p, index, k);

	count_in(slot, p->length);
	observe(c, index, observation(p, false), d, k);

	if (p->flags & PACKET_OPENS && d->flags & DEST_PROBED)
		follow_syn(slot, index, false);

	state = READ(c->state);
	if (STATE_FORWARD(state) == FORWARD_MASQ || is_fullnat(state))
		confirm_client_hop(ctx, c, READ(k->now));

	return deliver_on(ctx, p, c, index, d, state, READ(k->now));
}

/* is_challenge reports whether a server answers a FULLNAT SYN with a plain ACK, because it still knows the port's last
 * connection. The client resets that one and repeats its SYN. Ours must stay half-open, so that the SYN keeps its port. */
static __always_inline bool is_challenge(const struct packet *p, __u64 state)
{
	return is_fullnat(state) && (state & STATE_MASK) == TCP_SYN_RECV && p->event == EVENT_ACK;
}

static __always_inline int from_server(struct context *ctx, const struct packet *p, struct conn *c,
				       __u32 index, const struct control *k)
{
	__u32 slot = c->dest;
	struct dest *d = dest_at(slot);

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	count_out(d, slot, p->length);
	if (p->flags & PACKET_RST && d->flags & DEST_PROBED && holds_refusal(index))
		return finish(OUTCOME_DROP_REFUSAL, XDP_DROP);
	if (!is_challenge(p, READ(c->state)))
		observe(c, index, observation(p, true), d, k);
	if (p->protocol == IPPROTO_UDP && READ(c->state) & STATE_FLAG_CONTROLLED)
		mark_assured(index);

	return to_client(ctx, p, c, index, READ(k->now));
}

/* follow_fullnat counts an ICMP error or a later fragment of a FULLNAT connection, and sends it on. */
static __always_inline int follow_fullnat(struct context *ctx, const struct packet *p, const struct conn *c, __u32 slot_word,
					  enum outcome outcome)
{
	struct dest *d = dest_at(c->dest);

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	if (slot_word & SLOT_REVERSE)
		count_out(d, c->dest, p->length);
	else if (d->flags & DEST_AVAILABLE)
		count_in(c->dest, p->length);
	else if (outcome == OUTCOME_FORWARD_FRAGMENT)
		return finish(OUTCOME_DROP_SERVER_GONE, XDP_DROP);

	return into_fullnat(ctx, p, c, slot_word, outcome);
}

/* end_connection answers TCP with an RST. A UDP client is told nothing: its next datagram is scheduled. An
 * SCTP packet goes to the host, which refuses it. */
static __always_inline int end_connection(struct context *ctx, const struct packet *p, __u32 index)
{
	struct scratch *s = scratch();

	if (!s)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	s->packet = *p;
	if (p->protocol == IPPROTO_TCP)
		return tail_call(ctx, STAGE_RESET);
	expire(index);
	return tail_call(ctx, STAGE_NEW);
}

/* into_stage continues in a stage that expects the packet's entry in s->slot. */
static __always_inline int into_stage(struct context *ctx, const struct packet *p, __u32 slot_word, enum stage stage)
{
	struct scratch *s = scratch();

	if (!s)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	s->packet = *p;
	s->slot = slot_word;
	return tail_call(ctx, stage);
}

static __always_inline int into_splice(struct context *ctx, const struct packet *p, __u32 slot_word)
{
	return into_stage(ctx, p, slot_word, STAGE_SPLICE);
}

static __always_inline bool is_unread_ftp(const struct conn *c, const struct packet *p)
{
	return is_ftp_control(c, READ(c->state)) && !(p->flags & (PACKET_SYN | PACKET_QUOTED)) && !(p->splice & SPLICE_FTP_READ);
}

/* on_standby passes a packet for another director's VIP to the host. But just after a handover, clients still send here
 * directly. The host would accept a SYN that no director has scheduled, and reset the connections of other servers. So
 * such a stray packet is dropped, and its client retransmits. */
static __always_inline int on_standby(const struct packet *p, bool stray)
{
	if (stray && p->protocol != IPPROTO_UDP && !(p->flags & PACKET_QUOTED) && is_leaving(&p->destination))
		return finish(OUTCOME_DROP_AWAIT, XDP_DROP);
	return finish(OUTCOME_PASS_STANDBY, XDP_PASS);
}

static __always_inline bool has_local_server(const struct conn *c)
{
	struct dest *d = dest_at(c->dest);

	return d && d->flags & DEST_LOCAL;
}

/* pass_other_mac ends a service's packet whose frame is not for this host's MAC. It is not balanced. But the host takes
 * a datagram to a broadcast or multicast MAC, so the rules apply to those. */
static __always_inline int pass_other_mac(const struct packet *p, const struct control *k)
{
	if (p->mac & GROUP_MAC && access_denies(p, k))
		return finish(OUTCOME_DROP_ACCESS, XDP_DROP);
	return finish(OUTCOME_PASS_OTHERHOST, XDP_PASS);
}

/* must_reset reports whether a packet is of a connection that is marked for termination. On standby, a client's packet may
 * be of a newer connection from the same port, which the MASTER has scheduled to this host and has yet to sync. */
static __always_inline bool must_reset(const struct conn *c, const struct packet *p, __u32 slot_word,
				       const struct control *k)
{
	if (!(READ(c->state) & STATE_FLAG_RESET) || p->event == EVENT_RST)
		return false;
	return slot_word & SLOT_REVERSE || !is_standby(&p->destination, k);
}

static __always_inline int forward_known(struct context *ctx, const struct packet *p, struct conn *c,
				 __u32 slot_word, const struct control *k)
{
	if (!is_for_us(ctx, p))
		return pass_other_mac(p, k);
	if (must_reset(c, p, slot_word, k))
		return end_connection(ctx, p, SLOT_INDEX(slot_word));
	if (READ(c->state) & STATE_FLAG_ADOPTED)
		note_moved();
	if (READ(c->state) & STATE_FLAG_SAMPLED)
		note_sample(ctx, p, slot_word);
	if (slot_word & SLOT_REVERSE && is_unread_ftp(c, p))
		return into_stage(ctx, p, slot_word, STAGE_FTP);
	if (slot_word & SLOT_REVERSE && needs_splice(c, p, true))
		return into_splice(ctx, p, slot_word);
	if (slot_word & SLOT_REVERSE)
		return from_server(ctx, p, c, SLOT_INDEX(slot_word), k);
	if (is_standby(&p->destination, k))
		return on_standby(p, p->flags & PACKET_SYN || !has_local_server(c));
	if (!(p->splice & SPLICE_FTP_READ) && access_denies(p, k)) /* a rule counts a packet once */
		return finish(OUTCOME_DROP_ACCESS, XDP_DROP);
	if (is_unread_ftp(c, p))
		return into_stage(ctx, p, slot_word, STAGE_FTP);
	if (needs_splice(c, p, false))
		return into_splice(ctx, p, slot_word);

	return from_client(ctx, p, c, SLOT_INDEX(slot_word), k);
}

/* is_stale reports whether the connection found is over for this packet, and a new one may begin. */
static __always_inline bool is_stale(const struct conn *c, const struct packet *p, __u32 slot_word,
				     const struct control *k)
{
	__u64 state = READ(c->state);

	if (expired(c, state, READ(k->now)))
		return true;
	return p->flags & PACKET_SYN && !(slot_word & SLOT_REVERSE) && allows_reuse(c, state, k);
}

/* end_reused ends the old connection whose tuple a SYN reuses. It runs after a server was chosen, because ip_vs's
 * schedulers still count that connection: its timer has not fired yet. */
__noinline int end_reused(const struct packet *p)
{
	struct control *k = control();
	struct conn *c;
	__u32 slot;

	if (!p || !k)
		return 0;

	c = find(p, &slot);
	if (!c || slot & SLOT_REVERSE || !allows_reuse(c, READ(c->state), k))
		return 0;

	return expire(SLOT_INDEX(slot));
}
