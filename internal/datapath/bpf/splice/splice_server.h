/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A splice's packets from the server. Each function returns TO_CLIENT, TO_SERVER if it has turned the packet into the
 * client's answer, or the result of finish. */
#pragma once

#include "splice/splice_client.h"

/* join_sides sets the differences between the two handshakes, from the server's SYN-ACK. */
static __always_inline void join_sides(struct splice *x, const struct segment *h)
{
	struct adjustment *a = &x->adjust;
	__u8 client = decode_offer(a->cookie).scale, server = h->offer.scale;

	a->seq = a->cookie - number_at(h, SEQ_AT);
	a->stamp = h->stamps ? a->stamp - tsval_of(h) : 0;
	a->mss = h->offer.mss;

	if (client != NO_SCALE) {
		a->client_shift = server == NO_SCALE ? client : 0;
		a->server_shift = (server == NO_SCALE ? 0 : server) - OUR_SCALE;
	}

	a->window = rescale(a->window, a->client_shift);
}

/* establish ends the handshake with the server. Connection sync sends the connection from here on. */
static __always_inline void establish(const struct conn *c, __u32 index, struct splice *x)
{
	set_step(x, STEP_OPEN);
	if (is_half_open(READ(c->state)))
		move_state(index, IPPROTO_TCP, EVENT_ACK, true);
}

#ifdef HOOK_TC

/* open_window sends a clone down the path, as an ACK of the server with the window of its SYN-ACK. */
static __always_inline void open_window(struct context *ctx, struct packet *p, const struct segment *h)
{
	struct draft d = {
		.flags = TCP_ACK, .seq = number_at(h, SEQ_AT) + 1, .ack = number_at(h, ACK_AT),
		.window = bpf_ntohs(h->tcp.window) >> (h->offer.scale == NO_SCALE ? 0 : h->offer.scale),
		.stamps = h->stamps, .tsval = tsval_of(h), .tsecr = tsecr_of(h),
	};

	if (make_segment(ctx, p, &d)) /* if it fails, the client probes the window */
		bpf_clone_redirect(ctx, ctx->ifindex, BPF_F_INGRESS);
}

/* complete answers the server's SYN-ACK with the client's ACK, and opens the client's window. */
static __always_inline int complete(struct context *ctx, struct packet *p, const struct segment *h, const struct conn *c,
				    __u32 index, struct splice *x, const struct dest *d)
{
	x->acked = number_at(h, SEQ_AT) + 1;
	WRITE(x->credit, 0);

	/* One CPU joins, if two have a copy of the SYN-ACK. */
	if (__sync_val_compare_and_swap(&x->step, STEP_PENDING, STEP_SHIFTED) == STEP_PENDING) {
		learn(READ(d->service), x, h);
		join_sides(x, h);
		if (x->adjust.header)
			set_step(x, STEP_HEADER);
		else
			establish(c, index, x);
	}

	open_window(ctx, p, h);
	as_client(p, c);
	return send_ack(ctx, p, x, h->stamps, tsecr_of(h), tsval_of(h));
}

#else

/* A SYN-ACK becomes two packets, which only TC can send. */
static __always_inline int complete(struct context *ctx, struct packet *p, const struct segment *h, const struct conn *c,
				    __u32 index, struct splice *x, const struct dest *d)
{
	void *data = (void *)(long)ctx->data;

	if (data + ETH_HLEN > (void *)(long)ctx->data_end)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	hand_over(data, ROW_ENTRY, 0);
	return LEFT_TO_TC;
}

#endif

static __always_inline bool acks_syn(const struct segment *h, const struct splice *x)
{
	return flags_of(h) & TCP_ACK && number_at(h, ACK_AT) == first_seq(x) + 1;
}

static __always_inline int syn_ack(struct context *ctx, struct packet *p, struct splice_work *w, const struct conn *c,
				   __u32 index, struct splice *x, const struct dest *d)
{
	struct segment *h = &w->in;
	__u32 step = step_of(x);

	if (step == STEP_OPEN && !x->adjust.header && !(x->adjust.flags & ADJUST_PROXIED))
		return TO_CLIENT;
	if (!acks_syn(h, x) || (step == STEP_OPEN && x->adjust.header))
		return out_of_turn();

	if (!(x->adjust.flags & ADJUST_PROXIED)) {
		WRITE(x->ahead, 0);
		set_step(x, STEP_HEADER);
		add_at(h, ACK_AT, x->adjust.header);
		return edited(ctx, p, w, TO_CLIENT);
	}

	if (step != STEP_PENDING && number_at(h, SEQ_AT) + x->adjust.seq != x->adjust.cookie)
		return out_of_turn(); /* a second answer to our SYN, with another number */

	return complete(ctx, p, h, c, index, x, d);
}

/* while_pending handles the answers to our SYN other than a SYN-ACK. A refusal resets the client. An ACK comes from an
 * earlier connection with the same tuple, which we reset as the client would (RFC 9293, Section 3.5.1). */
static __always_inline int while_pending(struct context *ctx, struct packet *p, struct splice_work *w, const struct conn *c,
					 const struct splice *x)
{
	struct segment *h = &w->in;
	struct draft reset = { .flags = TCP_RST, .seq = number_at(h, ACK_AT) };

	if (flags_of(h) & TCP_RST && acks_syn(h, x)) {
		put_number(h, SEQ_AT, x->adjust.cookie + 1);
		put_number(h, ACK_AT, x->adjust.isn + 1);
		return edited(ctx, p, w, TO_CLIENT);
	}

	if (flags_of(h) & TCP_RST || !(flags_of(h) & TCP_ACK))
		return out_of_turn();

	as_client(p, c);
	return made(ctx, p, &reset, TO_SERVER);
}

/* reset_before_header handles the RST for a segment that came before the header. A server that uses SYN cookies sends
 * one, because only the header's number matches its cookie. It gets the header, and the client repeats the segment. */
static __always_inline int reset_before_header(struct context *ctx, struct packet *p, const struct conn *c,
					       struct splice *x, __u8 ahead)
{
	WRITE(x->ahead, ahead - 1);
	if (!READ(x->credit))
		return out_of_turn();
	WRITE(x->credit, 0);
	as_client(p, c);
	return send_ack(ctx, p, x, x->stamps, x->tsval, x->tsecr);
}

/* settle ends the step HEADER. Without the SYN proxy, the connection is an ordinary one from here on. */
static __always_inline void settle(struct conn *c, __u32 index, struct splice *x)
{
	establish(c, index, x);
	if (!(x->adjust.flags & ADJUST_PROXIED))
		__sync_fetch_and_and(&c->state, ~STATE_FLAG_SPLICED);
}

static __always_inline int splice_from_server(struct context *ctx, struct packet *p, struct splice_work *w, struct conn *c,
					      __u32 index, struct splice *x, const struct dest *d)
{
	struct segment *h = &w->in;
	__u32 step = step_of(x), flags = flags_of(h);
	__u8 ahead = READ(x->ahead);
	bool lacks_header = flags & TCP_ACK && number_at(h, ACK_AT) - (first_seq(x) + 1) < x->adjust.header;

	if ((flags & (TCP_SYN | TCP_RST)) == TCP_SYN)
		return syn_ack(ctx, p, w, c, index, x, d);
	if (step == STEP_PENDING)
		return while_pending(ctx, p, w, c, x);
	if (step == STEP_HEADER && flags == TCP_RST && ahead && number_at(h, SEQ_AT) == x->acked)
		return reset_before_header(ctx, p, c, x, ahead);
	if (step == STEP_HEADER && (flags & ~TCP_FIN) == TCP_ACK && !is_before(number_at(h, ACK_AT), x->adjust.isn + 1))
		settle(c, index, x);

	if (step != STEP_OPEN && lacks_header) {
		/* Each packet of the client allows one answer, so that we and the server can't answer each other forever. */
		if (step == STEP_HEADER && flags == TCP_ACK && !h->payload && READ(x->credit)) {
			WRITE(x->credit, 0);
			as_client(p, c);
			return send_ack(ctx, p, x, h->stamps, tsecr_of(h), tsval_of(h));
		}
		put_number(h, ACK_AT, x->adjust.isn + 1);
	}

	adjust_from_server(h, &x->adjust);
	return edited(ctx, p, w, TO_CLIENT);
}
