/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The SYN proxy's side towards the client: it answers a SYN with a cookie and makes no entry. The ACK that returns the
 * cookie is scheduled as a SYN would be, and splice.h opens the connection to the server. */
#pragma once

#include "splice/cookie.h"
#include "conn/existing.h"
#include "maps/vlan.h"
#include "schedule/schedule.h"
#include "admit/service.h"
#include "splice/syn_acks.h"

#define OUR_SCALE 9        /* windows of up to 32 MB, in steps of 512 bytes */
#define USUAL_MTU 1500
#define LESSON_TIME 600000 /* ms */
#define LESSONS 4096

#define LACKS_SACK 0x1
#define LACKS_STAMPS 0x2

/* The least that a service's servers have offered lately. We answer a client before its server is chosen. */
struct lesson {
	__u32 noted; /* clock, ms; 0: never */
	__u16 mss;   /* 0: not known */
	__u16 lacks; /* LACKS_* */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, LESSONS);
	__type(key, __u32); /* the service's number, modulo LESSONS */
	__type(value, struct lesson);
} lessons SEC(".maps"); /* programs */

static __always_inline struct lesson *lesson_at(__u32 service)
{
	__u32 row = service % LESSONS;

	return bpf_map_lookup_elem(&lessons, &row);
}

/* learn notes what a server's SYN-ACK offers, in answer to the SYN of x. */
__noinline int learn(__u32 service, const struct splice *x, const struct segment *h)
{
	struct lesson *l = lesson_at(service), is = { .noted = now_ms() ?: 1 };
	struct offer asked;

	if (!l || !x || !h)
		return 0;

	asked = decode_offer(x->adjust.cookie);

	/* Some servers repeat a smaller MSS of the client, and one client's narrow path must not slow down all. */
	if (h->offer.mss != asked.mss)
		is.mss = h->offer.mss > DEFAULT_MSS6 ? h->offer.mss : DEFAULT_MSS6;
	if (asked.sack && !h->offer.sack)
		is.lacks |= LACKS_SACK;
	if (x->adjust.flags & ADJUST_STAMPS && !h->stamps)
		is.lacks |= LACKS_STAMPS;

	if (l->noted && is.noted - l->noted < LESSON_TIME) {
		if (l->mss && (!is.mss || l->mss < is.mss))
			is.mss = l->mss;
		is.lacks |= l->lacks;
		if (is.mss == l->mss && is.lacks == l->lacks)
			return 0;
	}

	*l = is;
	return 0;
}

static __always_inline __u32 headers_of(__u8 family)
{
	return (family == FAMILY_V4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr)) + sizeof(struct tcphdr);
}

/* our_mss returns the MSS to offer: the least of the client's, the servers' and the interface's. */
static __always_inline __u32 our_mss(struct context *ctx, const struct packet *p, __u32 clients, __u32 servers)
{
	__u32 mss = servers ?: USUAL_MTU - headers_of(p->family), mtu = 0;

	bpf_check_mtu(ctx, removed_vlan(control()), &mtu, 0, 0); /* 0 is the device that runs the program */
	mtu -= headers_of(p->family);
	mss = mss < mtu ? mss : mtu;
	return mss < clients ? mss : clients;
}

/* answer_syn turns a SYN into its SYN-ACK, and sets *cookie. The window is 0, so the client sends no data until the
 * server is ready. The timestamp depends on the tuple alone, so it is the same in a repeated SYN-ACK. */
static __always_inline int answer_syn(struct context *ctx, struct packet *p, const struct segment *h, __u32 service,
				      __u32 *cookie)
{
	struct draft d = { .flags = TCP_SYN | TCP_ACK, .back = true, .ack = number_at(h, SEQ_AT) + 1, .offer = h->offer };
	struct lesson *l = lesson_at(service);
	__s64 made;

	if (!l)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	d.offer.sack &= !(l->lacks & LACKS_SACK);
	made = make_cookie(p, number_at(h, SEQ_AT), encode_offer(d.offer, p->family));
	if (made < 0)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	*cookie = d.seq = made;
	d.offer.mss = our_mss(ctx, p, decode_offer(made).mss, l->mss);

	if (d.offer.scale != NO_SCALE)
		d.offer.scale = OUR_SCALE;

	d.stamps = h->stamps && !(l->lacks & LACKS_STAMPS);
	d.tsval = mix(mix(hash_seed, p->hash), 0) >> 32 | 1;
	d.tsecr = tsval_of(h);

	if (!make_segment(ctx, p, &d))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	if (!keep_syn_ack(ctx, p, &d))
		finish(OUTCOME_ANSWER_COOKIE_ALONE, XDP_DROP); /* only counts */

	return answer_by(ctx, p->in, OUTCOME_ANSWER_SYN_COOKIE);
}

/* proxies_syn reports whether we answer the service's SYNs. Without a server, the client is refused as usual. */
static __always_inline bool proxies_syn(const struct service *service, const struct packet *p)
{
	struct block_head *head;

	if (!(service->flags & SERVICE_SYN_PROXY) || from_here(p))
		return false;
	head = block_head(service);
	return head && !(READ(head->rule) & RULE_BYPASSED) && READ(head->servers) &&
	       (READ(head->max_weight) || service->flags & SERVICE_PERSISTENT);
}

/* returns_cookie reports whether an ACK completes a handshake of ours, and then fills in x. If that ACK was lost, the
 * client's next one does, or its window probe, which may have the number of its SYN. */
static __always_inline bool returns_cookie(const struct packet *p, const struct segment *h, struct splice *x, __u32 now)
{
	__u32 cookie = number_at(h, ACK_AT) - 1, isn = number_at(h, SEQ_AT) - 1;

	if (!is_cookie(p, isn, cookie) && (h->payload || !is_cookie(p, ++isn, cookie)))
		return false;

	x->adjust.isn = isn;
	x->adjust.cookie = cookie;
	x->adjust.flags = ADJUST_PROXIED | (h->stamps ? ADJUST_STAMPS : 0);
	x->adjust.stamp = tsecr_of(h);
	x->step = STEP_PENDING;
	x->sent = now - SYN_TIMEOUT;
	x->due = now + SYN_TIMEOUT;
	return true;
}

/* has_splices reports whether the packet is for a service with splices. FTP data is so only if new_conn schedules it. */
static __always_inline bool has_splices(const struct scratch *s)
{
	const struct packet *p = &s->packet;

	return splicing && s->service.flags & (SERVICE_SYN_PROXY | SERVICE_PROXY_PROTOCOL) && p->protocol == IPPROTO_TCP &&
	       p->sport != bpf_htons(FTP_DATA_PORT) &&
	       (s->service.flags & SERVICE_PERSISTENT || !s->key.protocol || s->key.port == p->dport);
}

/* greet handles a packet without a connection, for a service with splices. It returns 0 if the packet is to be
 * scheduled, as a SYN. sloppy_tcp and schedule_icmp don't apply: such a connection would lack its numbers or header. */
static __always_inline int greet(struct context *ctx, struct scratch *s, const struct control *k)
{
	struct splice_work *w = splice_work();
	struct packet *p = &s->packet;
	__u32 cookie;

	p->splice = 0;
	if (p->flags & PACKET_RST)
		forget_syn_ack(p);
	if (!w || p->flags & (PACKET_QUOTED | PACKET_RST) || !read_segment(ctx, p, &w->in))
		return no_connection(ctx, s, k);

	if (flags_of(&w->in) == TCP_SYN && proxies_syn(&s->service, p)) {
		if (p->flags & PACKET_REUSES)
			end_reused(p);
		return answer_syn(ctx, p, &w->in, s->service.id, &cookie);
	}

	w->opening = (struct splice){ .step = STEP_SHIFTED, .adjust.isn = number_at(&w->in, SEQ_AT) };
	if (s->service.flags & SERVICE_PROXY_PROTOCOL)
		w->opening.adjust.header = proxy_header_size(p->family);

	if (flags_of(&w->in) == TCP_SYN) {
		p->splice = w->opening.adjust.header ? SPLICE_OPENS : 0;
		return 0;
	}

	if (!(s->service.flags & SERVICE_SYN_PROXY) || (flags_of(&w->in) & ~TCP_FIN) != TCP_ACK ||
	    !returns_cookie(p, &w->in, &w->opening, READ(k->now)))
		return no_connection(ctx, s, k);

	p->splice = SPLICE_OPENS | SPLICE_COOKIE;
	p->event = EVENT_SYN;
	p->flags |= PACKET_SYN;
	return 0;
}
