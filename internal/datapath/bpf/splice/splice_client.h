/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A splice's packets from the client. Each function changes the packet into what the client would have sent to the
 * server itself. It returns TO_SERVER, or the result of finish. */
#pragma once

#include "splice/adjust.h"
#include "splice/syn_proxy.h"

#define TO_SERVER (-1) /* the packet goes on as a client's */
#define TO_CLIENT (-2) /* as a server's */

#define SYN_INTERVAL 100 /* ms between SYNs that a client's packets cause */
#define SMALLEST_MTU4 576
#define SMALLEST_MTU6 1280

static __always_inline int out_of_turn(void)
{
	return finish(OUTCOME_DROP_HANDSHAKE, XDP_DROP);
}

static __always_inline int made(struct context *ctx, struct packet *p, const struct draft *d, int next)
{
	return make_segment(ctx, p, d) ? next : finish(OUTCOME_DROP_RESIZE, XDP_DROP);
}

static __always_inline int edited(struct context *ctx, struct packet *p, struct splice_work *w, int next)
{
	p->splice |= SPLICE_EDITED;
	return write_segment(ctx, p, &w->in) ? next : finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
}

/* send_syn makes the SYN that the client sent to us, from its cookie. */
static __always_inline int send_syn(struct context *ctx, struct packet *p, struct splice *x, __u32 now)
{
	struct draft d = {
		.flags = TCP_SYN, .seq = first_seq(x), .offer = decode_offer(x->adjust.cookie),
		.stamps = x->adjust.flags & ADJUST_STAMPS, .tsval = x->tsval,
	};

	d.window = rescale(x->adjust.window, d.offer.scale == NO_SCALE ? 0 : d.offer.scale);
	x->sent = now;
	return made(ctx, p, &d, TO_SERVER);
}

/* send_ack makes the client's ACK that follows its SYN, with the PROXY header if the server lacks that. */
static __always_inline int send_ack(struct context *ctx, struct packet *p, const struct splice *x, bool stamps,
				    __u32 tsval, __u32 tsecr)
{
	struct draft d = {
		.flags = x->adjust.header ? TCP_ACK | TCP_PSH : TCP_ACK, .header = x->adjust.header,
		.seq = first_seq(x) + 1, .ack = x->acked, .window = x->adjust.window,
		.stamps = stamps, .tsval = tsval, .tsecr = tsecr,
	};

	return made(ctx, p, &d, TO_SERVER);
}

/* shift_syn makes room for the PROXY header before a SYN's number. It removes the data of TCP Fast Open, which the
 * server would take for the header; the client sends it again after the handshake. */
static __always_inline int shift_syn(struct context *ctx, struct packet *p, struct splice_work *w, const struct splice *x)
{
	struct segment *h = &w->in;
	struct draft d = {
		.flags = TCP_SYN, .seq = first_seq(x), .window = bpf_ntohs(h->tcp.window), .offer = h->offer,
		.stamps = h->stamps, .tsval = tsval_of(h),
	};

	if (h->payload || p->flags & PACKET_FIRST_FRAGMENT)
		return made(ctx, p, &d, TO_SERVER);

	put_number(h, SEQ_AT, d.seq);
	return edited(ctx, p, w, TO_SERVER);
}

/* start_over ends the entry, and treats the packet as the first of a connection. */
static __always_inline int start_over(struct context *ctx, __u32 index)
{
	expire(index);
	return tail_call(ctx, STAGE_NEW);
}

/* mark_spliced gives a live entry a row that changes nothing. It returns NULL if the state word changed meanwhile. */
static __always_inline struct splice *mark_spliced(struct conn *c, __u32 index, __u64 state)
{
	struct splice *x = splice_at(index);

	if (!x || STATE_LIFE(state) != LIFE_LIVE)
		return NULL;
	*x = (struct splice){ .generation = STATE_GENERATION(state), .step = STEP_OPEN };
	return __sync_val_compare_and_swap(&c->state, state, state | STATE_FLAG_SPLICED) == state ? x : NULL;
}

static __always_inline struct service *service_of_dest(const struct dest *d, const struct control *k)
{
	struct service_key key = { .addr = d->vaddr, .port = d->vport, .protocol = d->protocol, .family = d->family };

	return service_at(&key, k);
}

/* syn_on_entry handles a SYN whose tuple has an entry; x is NULL if that is no splice. The SYN may be a duplicate, a
 * forgery or a new connection, so it must neither disturb an open connection nor open one without a header. */
static __always_inline int syn_on_entry(struct context *ctx, struct packet *p, struct splice_work *w, struct conn *c,
					__u32 index, struct splice *x, const struct dest *d, const struct control *k)
{
	struct service *service = service_of_dest(d, k);
	__u32 isn = number_at(&w->in, SEQ_AT);
	bool proxied = x && x->adjust.flags & ADJUST_PROXIED, answers;

	if (proxied && isn == x->adjust.isn)
		return out_of_turn();
	if (!x && d->vport == bpf_htons(FTP_PORT) && c->vport != d->vport && STATE_FORWARD(READ(c->state)) == FORWARD_MASQ)
		return TO_SERVER; /* FTP data that was expected: see ftp/ftp_data.h */
	if (!service)
		return finish(OUTCOME_DROP_CONTENDED, XDP_DROP);

	answers = proxies_syn(service, p);
	if (!answers && proxied)
		return start_over(ctx, index);
	if (!answers && !(service->flags & SERVICE_PROXY_PROTOCOL))
		return x && step_of(x) != STEP_OPEN ? start_over(ctx, index) : TO_SERVER;

	x = x ?: mark_spliced(c, index, READ(c->state));
	if (!x)
		return finish(OUTCOME_DROP_CONTENDED, XDP_DROP);

	if (answers) {
		x->rival_isn = isn;
		return answer_syn(ctx, p, &w->in, service->id, &x->rival_cookie);
	}

	if (step_of(x) == STEP_OPEN || isn != x->adjust.isn) {
		set_step(x, step_of(x) == STEP_OPEN || step_of(x) == STEP_DOUBT ? STEP_DOUBT : STEP_SHIFTED);
		x->adjust.isn = isn;
		x->adjust.header = proxy_header_size(p->family);
	}

	return shift_syn(ctx, p, w, x);
}

/* answers_rival reports whether an ACK returns the cookie of a later SYN. */
static __always_inline bool answers_rival(const struct segment *h, const struct splice *x)
{
	return x->rival_cookie && number_at(h, ACK_AT) == x->rival_cookie + 1 && number_at(h, SEQ_AT) - x->rival_isn <= 1 &&
	       (flags_of(h) & ~TCP_FIN) == TCP_ACK;
}

/* server_mtu returns the MTU to report if the packet exceeds the server's MSS, which we did not know when we answered
 * the client; otherwise 0. */
static __always_inline __u32 server_mtu(struct context *ctx, const struct packet *p, const struct splice *x)
{
	__u32 mtu = x->adjust.mss + headers_of(p->family);

	if (p->length <= mtu || mtu < (p->family == FAMILY_V4 ? SMALLEST_MTU4 : SMALLEST_MTU6))
		return 0;
	return wire_length(ctx, p) > mtu ? mtu : 0;
}

/* note_ahead notes a packet that may reach the server before the header: see reset_before_header. */
static __always_inline void note_ahead(struct context *ctx, const struct segment *h, struct splice *x)
{
	__u32 ahead = x->ahead + 1;

#ifdef HOOK_TC
	ahead = x->ahead + (ctx->gso_segs ?: 1);
#endif
	x->stamps = !!h->stamps;
	x->tsval = tsval_of(h);
	x->tsecr = tsecr_of(h);
	WRITE(x->ahead, ahead < 0xff ? ahead : 0xff);
}

/* before_header handles a packet while the server lacks the header. A bare ACK carries the header. Data passes as it
 * is, unless it would take the header's place. */
static __always_inline int before_header(struct context *ctx, struct packet *p, struct splice_work *w, struct splice *x)
{
	const struct segment *h = &w->in;

	if (flags_of(h) & TCP_RST)
		return edited(ctx, p, w, TO_SERVER);
	if (!(flags_of(h) & TCP_ACK))
		return out_of_turn();

	x->acked = number_at(h, ACK_AT);
	x->adjust.window = bpf_ntohs(h->tcp.window);
	WRITE(x->credit, 1);

	if (flags_of(h) == TCP_ACK && !h->payload)
		return send_ack(ctx, p, x, h->stamps, tsval_of(h), tsecr_of(h));
	if (is_before(number_at(h, SEQ_AT), x->adjust.isn + 1))
		return out_of_turn();

	note_ahead(ctx, h, x);
	return edited(ctx, p, w, TO_SERVER);
}

/* splice_from_client handles all that the client sends but SYNs. */
static __always_inline int splice_from_client(struct context *ctx, struct packet *p, struct splice_work *w, __u32 index,
					      struct splice *x, __u32 now)
{
	struct segment *h = &w->in;
	__u32 step = step_of(x), mtu;

	if (answers_rival(h, x))
		return start_over(ctx, index);

	if (step == STEP_PENDING) {
		if ((flags_of(h) & ~TCP_FIN) != TCP_ACK || number_at(h, ACK_AT) != x->adjust.cookie + 1 ||
		    now - x->sent < SYN_INTERVAL)
			return out_of_turn();
		x->tsval = tsval_of(h);
		x->adjust.window = bpf_ntohs(h->tcp.window);
		return send_syn(ctx, p, x, now);
	}

	if (flags_of(h) & TCP_SYN || (step == STEP_SHIFTED && !(flags_of(h) & TCP_RST)))
		return out_of_turn();

	mtu = server_mtu(ctx, p, x);
	if (mtu && !may_cut(ctx, p))
		return answer(ctx, p, &p->destination, ANSWER_TOO_BIG, mtu);

	adjust_from_client(h, &x->adjust);
	return step == STEP_HEADER ? before_header(ctx, p, w, x) : edited(ctx, p, w, TO_SERVER);
}
