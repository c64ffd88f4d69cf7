/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The stage for splices, and their ICMP errors. It prepares a packet, which then goes on as any other of its
 * connection: NAT and FULLNAT need not know about splices. */
#pragma once

#include "splice/splice_server.h"

/* reset_client turns the packet into the RST for a client whose server can't be reached, and ends the connection. */
static __always_inline int reset_client(struct context *ctx, struct packet *p, struct conn *c, __u32 index,
					const struct splice *x)
{
	struct draft d = { .flags = TCP_RST | TCP_ACK, .seq = x->adjust.cookie + 1, .ack = x->adjust.isn + 1, .back = true };
	enum resolved r;
	__u64 hop;

	as_client(p, c);
	if (!make_segment(ctx, p, &d))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	r = resolve_client(ctx, c, now_ms(), &hop);
	expire(index);
	return r == HOP_FOUND ? leave(ctx, hop, OUTCOME_ANSWER_RESET) : unresolved(r);
}

/* wake_client turns the packet into a keep-alive for a silent client. Its answer has the cookie, and is scheduled. */
static __always_inline int wake_client(struct context *ctx, struct packet *p, struct conn *c, const struct splice *x)
{
	struct draft d = {
		.flags = TCP_ACK, .seq = x->adjust.cookie, .ack = x->adjust.isn + 1, .back = true,
		.stamps = x->adjust.flags & ADJUST_STAMPS, .tsval = x->adjust.stamp, .tsecr = x->tsval,
	};
	enum resolved r;
	__u64 hop;

	if (!make_segment(ctx, p, &d))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	r = resolve_client(ctx, c, now_ms(), &hop);
	return r == HOP_FOUND ? leave(ctx, hop, OUTCOME_ANSWER_SYN_COOKIE) : unresolved(r);
}

/* resend turns a lent frame into the SYN of an overdue connection: see overdue.h. */
static __always_inline int resend(struct context *ctx, struct packet *p, struct conn *c, __u32 index, struct splice *x,
				  const struct dest *d, const struct control *k)
{
	as_client(p, c);
	if (!x || step_of(x) != STEP_PENDING || !in_use(READ(c->state)) || is_standby(&c->vaddr, k))
		return out_of_turn();
	if (x->tries <= SYN_RETRIES && needs_other_server(c, READ(c->state)))
		return wake_client(ctx, p, c, x);
	if (x->tries > SYN_RETRIES || !(d->flags & DEST_AVAILABLE))
		return reset_client(ctx, p, c, index, x);
	return send_syn(ctx, p, x, READ(k->now));
}

/* unspliced handles a packet whose server's replies don't pass this stage. The SYN proxy is off for a service with
 * such a server, so only a handshake from before that change is reset. */
static __always_inline int unspliced(struct context *ctx, struct conn *c, const struct splice *x)
{
	if (x && x->adjust.flags & ADJUST_PROXIED)
		return tail_call(ctx, STAGE_RESET);
	if (x)
		__sync_fetch_and_and(&c->state, ~STATE_FLAG_SPLICED);
	return TO_SERVER;
}

static __always_inline int prepare_spliced(struct context *ctx, struct packet *p, struct conn *c, __u32 slot,
					   struct splice *x, const struct control *k)
{
	struct splice_work *w = splice_work();
	struct dest *d = dest_at(c->dest);
	int next = slot & SLOT_REVERSE ? TO_CLIENT : TO_SERVER;

	if (!w || !d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (AT_TC && p->splice & SPLICE_LENT)
		return resend(ctx, p, c, SLOT_INDEX(slot), x, d, k);
	if (p->splice & SPLICE_COOKIE)
		forget_syn_ack(p);

	if (next == TO_SERVER && x && step_of(x) == STEP_PENDING && p->event == EVENT_ACK) {
		if (needs_other_server(c, READ(c->state)))
			return start_over(ctx, SLOT_INDEX(slot));
		if (is_translated(READ(c->state)) && READ(c->state) & STATE_FLAG_HELD && READ(k->now) - x->sent < SYN_TIMEOUT)
			return out_of_turn(); /* the director gets as much time as with a repeated SYN */
	}

	if (next == TO_SERVER && !(d->flags & DEST_AVAILABLE))
		return TO_SERVER;
	if (next == TO_SERVER && (d->flags & DEST_LOCAL || !is_translated(READ(c->state))))
		return unspliced(ctx, c, x);
	if (!read_segment(ctx, p, &w->in))
		return out_of_turn();

	w->first_seq = w->in.tcp.seq;
	if (next == TO_SERVER && (flags_of(&w->in) & ~TCP_FIN) == TCP_SYN)
		return syn_on_entry(ctx, p, w, c, slot, x, d, k);
	if (!x)
		return next;

	return next == TO_SERVER ? splice_from_client(ctx, p, w, slot, x, READ(k->now)) :
				   splice_from_server(ctx, p, w, c, SLOT_INDEX(slot), x, d);
}

/* splice forwards a packet of the entry in s->slot. */
static __always_inline int splice(struct context *ctx, struct scratch *s)
{
	struct packet *p = &s->packet;
	__u32 slot = s->slot, index = SLOT_INDEX(slot);
	struct conn *c = conn_at(index);
	struct control *k = control();
	struct splice *x;
	int next;

	if (!c || !k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	next = prepare_spliced(ctx, p, c, slot, splice_of(index, READ(c->state)), k);
	if (next != TO_SERVER && next != TO_CLIENT)
		return next;

	WRITE(s->outcome, next); /* hides the way here from the verifier */

	/* The connection stays half-open until the server has the header. Only then does sync send it. */
	x = splice_of(index, READ(c->state));
	if (x && step_of(x) == STEP_HEADER && p->event == EVENT_ACK && is_half_open(READ(c->state)))
		p->event = EVENT_SYN;
	if ((int)READ(s->outcome) == TO_CLIENT)
		return from_server(ctx, p, c, index, k);

	return from_client(ctx, p, c, index, k);
}

static __always_inline bool is_unreachable(__u8 family, const struct icmp_error *e)
{
	if (family == FAMILY_V4)
		return e->type == ICMP_DEST_UNREACH && e->code != ICMP_FRAG_NEEDED;
	return e->type == ICMPV6_DEST_UNREACH;
}

/* splice_error translates the sequence number that an ICMP error quotes: its receiver ignores an error about a number
 * that it has not sent. It returns 0 if the error is to be relayed. */
static __always_inline int splice_error(struct context *ctx, struct scratch *s, struct conn *c, __u32 slot)
{
	struct packet *p = &s->packet;
	struct splice *x = splice_of(SLOT_INDEX(slot), READ(c->state));
	__u32 at = s->quote.transport + SEQ_AT;
	struct icmp_error e = {};
	__be32 was = 0, seq;

	if (!x || ETH_HLEN + p->length < at + sizeof(was) || read_frame(ctx, at, &was, sizeof(was)) ||
	    read_frame(ctx, p->transport, &e, sizeof(e)))
		return 0;

	if (!(slot & SLOT_REVERSE))
		seq = bpf_htonl(bpf_ntohl(was) - x->adjust.seq);
	else if (step_of(x) == STEP_OPEN || bpf_ntohl(was) != first_seq(x))
		return 0;
	else if (step_of(x) == STEP_PENDING && is_unreachable(p->family, &e))
		return reset_client(ctx, p, c, SLOT_INDEX(slot), x);
	else
		seq = bpf_htonl(x->adjust.isn);

	e.check = adjusted(e.check, replaced32(was, seq));
	if (write_frame(ctx, at, &seq, sizeof(seq)) || write_frame(ctx, p->transport, &e, sizeof(e)))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return 0;
}
