/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A new connection: take an entry, fill it, publish it, and send the first packet on. */
#pragma once

#include "table/insert.h"
#include "conn/existing.h"
#include "fragment/fragments.h"
#include "fullnat/ports.h"

#define QUOTED_TIMEOUT 3 /* seconds: the timeout of a connection that an ICMP error created, until its first packet */

/* client_hop returns the hop that the client's packet came from. It is the first guess for NAT replies until the
 * route is looked up, and stays in use if the kernel has no neighbour entry. */
static __always_inline __u64 client_hop(struct context *ctx, const struct packet *p)
{
	void *data = (void *)(long)ctx->data;

	if (data + ETH_HLEN > (void *)(long)ctx->data_end || from_here(p))
		return 0;
	return mac_word(data + ETH_ALEN) | (__u64)device_row(p->in) << 48 | HOP_GUESS;
}

static __always_inline void fill_tuple(struct conn *c, const struct packet *p)
{
	c->client = p->source;
	c->vaddr = p->destination;
	c->cport = p->sport;
	c->vport = p->dport;
	c->protocol = p->protocol;
	c->family = p->family;
	c->hop = 0;
	c->hop_age = 0;
}

/* first_state returns the state word of a new entry, without its generation. flags holds the STATE_FLAG_* bits to start
 * with. */
static __always_inline __u64 first_state(const struct packet *p, const struct dest *d, __u64 flags, const struct control *k)
{
	__u64 word = STATE_FLAG_INACTIVE | flags | (__u64)(forwarding_to(d) & 3) << STATE_FORWARD_SHIFT;

	if (!sees_replies(d->forwarding))
		word |= STATE_FLAG_NOOUTPUT;
	if (p->flags & PACKET_QUOTED)
		word |= (__u64)QUOTED_TIMEOUT << STATE_TIMEOUT_SHIFT;
	else
		word = next_state(word, observation(p, false), d, k);
	return with_life(word, LIFE_NEW);
}

/* fill initializes a new entry and returns its state word, which keeps the generation from the entry's last use. */
static __always_inline __u64 fill(struct conn *c, const struct packet *p, const struct dest *d,
				  __u32 slot, __u64 flags, const struct control *k)
{
	fill_tuple(c, p);
	c->dest = slot;
	c->seen = READ(k->now);
	return first_state(p, d, flags, k) | (READ(c->state) & STATE_GENERATION_BITS);
}

/* may_create_entry reports whether the packet may get a table entry. A half-open connection must fit within
 * half_open_max, or replace the oldest half-open one in its set. */
static __always_inline bool may_create_entry(const struct packet *p, const struct control *k)
{
	if ((p->event != EVENT_SYN && p->event != EVENT_INIT) || !half_open_full(k))
		return true;
	return has_spare() && end_half_open(source_hash(p), READ(k->now)) && !half_open_full(k);
}

/* without_entry forwards the packet statelessly, by hash. If that is impossible, the drop is counted as outcome;
 * OUTCOME_PASS_NO_CONN leaves the packet to no_connection instead. */
static __always_inline int without_entry(struct context *ctx, struct scratch *s, enum outcome outcome)
{
	s->outcome = outcome;
	return tail_call(ctx, STAGE_STATELESS);
}

/* link_template attaches a new entry to the packet's persistence template, if that still exists, and then returns
 * STATE_FLAG_CONTROLLED. It increments the template's count first, so that the template can't expire meanwhile. */
static __always_inline __u64 link_template(const struct scratch *s, __u32 index)
{
	struct controller *owner = bpf_map_lookup_elem(&controllers, &index);
	struct conn *t = conn_at(s->controller.index);
	__u64 state;

	if (!s->controller.index || !t || !owner)
		return 0;

	__sync_fetch_and_add(&t->hop, 1);
	FENCE(index); /* an add without a result orders nothing on arm64 */
	state = READ(t->state);
	if (STATE_LIFE(state) != LIFE_LIVE ||
	    STATE_GENERATION(state) != s->controller.generation) {
		__sync_fetch_and_add(&t->hop, -1);
		return 0;
	}

	*owner = s->controller;
	return STATE_FLAG_CONTROLLED;
}

/* begin_controlled updates the template of a newly created connection. */
static __always_inline void begin_controlled(__u32 index, __u64 state)
{
	if (!(state & STATE_FLAG_INACTIVE))
		count_controlled(index, CONTROLLED_ACTIVE);
	if ((state & STATE_MASK) == TCP_ESTABLISHED)
		mark_assured(index);
}

/* unlink_template undoes link_template for an entry that could not be inserted. */
static __always_inline void unlink_template(__u32 index, __u64 flags)
{
	struct conn *t = flags & STATE_FLAG_CONTROLLED ? controller_of(index) : NULL;

	if (t)
		__sync_fetch_and_add(&t->hop, -1);
}

/* own_port_flag returns STATE_FLAG_OWN_PORT if the server gets the connection on the port that the client used. That
 * is so if the server has no port, or if persistence sends it a port other than the service's. */
static __always_inline __u64 own_port_flag(const struct scratch *s, const struct dest *d)
{
	bool mapped = d->port && (!(s->service.flags & SERVICE_PERSISTENT) ||
				  s->packet.dport == s->key.port);

	return mapped ? 0 : STATE_FLAG_OWN_PORT;
}

/* FULLNAT ignores one-packet scheduling: a reply needs an entry to find its client. */
static __always_inline bool is_one_packet(const struct scratch *s, const struct dest *d)
{
	return s->service.flags & SERVICE_ONE_PACKET && s->packet.protocol == IPPROTO_UDP && d->forwarding != FORWARD_FULLNAT;
}

/* send_once is one-packet scheduling: each datagram is a connection, and leaves no entry. */
static __always_inline int send_once(struct context *ctx, struct scratch *s, struct dest *d, __u32 now)
{
	const struct packet *p = &s->packet;
	__be16 port = own_port_flag(s, d) ? p->dport : d->port;

	count_new(s->slot);
	count_in(s->slot, p->length);
	return deliver(ctx, p, d, s->slot, port, d->forwarding, now);
}

/* serves reports whether the server still belongs to the service. It may not, if the service's list was replaced and
 * its block reused while a scheduler was reading it. */
static __always_inline bool serves(const struct dest *d, const struct service_key *key)
{
	return d->flags & DEST_AVAILABLE && d->vport == key->port && d->protocol == key->protocol &&
	       d->family == key->family && same_addr(&d->vaddr, &key->addr);
}

static __always_inline int not_inserted(struct context *ctx, struct scratch *s, enum inserted why, __u32 index,
				       __u64 flags)
{
	if (why == INSERT_NO_REPLY_SLOT)
		return finish(OUTCOME_DROP_BUCKET_FULL, XDP_DROP);
	if (is_fullnat(s->state))
		unbind(index, s->state);
	unlink_template(index, flags);
	return why == INSERTED_BY_RIVAL ? tail_call(ctx, STAGE_KNOWN) : without_entry(ctx, s, OUTCOME_DROP_TABLE_FULL);
}

static __always_inline int not_bound(enum outcome why, __u32 index, __u64 flags)
{
	unlink_template(index, flags);
	abandon(index);
	return finish(why, XDP_DROP);
}

static __always_inline int connect(struct context *ctx, struct scratch *s)
{
	const struct packet *p = &s->packet;
	__u32 slot = s->slot;
	struct dest *d = dest_at(slot);
	struct control *k = control();
	__u32 failure, now;
	struct conn *c;
	__u32 index;
	__u64 hash, state, flags;
	enum inserted inserted;

	if (!d || !k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	now = READ(k->now);
	if (!serves(d, &s->key))
		return finish(OUTCOME_DROP_CONTENDED, XDP_DROP);
	if (has_fullnat && p->protocol == IPPROTO_SCTP && d->forwarding == FORWARD_FULLNAT)
		return finish(OUTCOME_PASS_PROTOCOL, XDP_PASS); /* only a firewall mark can lead here */
	if (is_one_packet(s, d))
		return send_once(ctx, s, d, now);
	if (busy_pace(s->service.id))
		keep_busy(d, now);
	if (!may_create_entry(p, k))
		return without_entry(ctx, s, OUTCOME_DROP_HALF_OPEN);

	hash = source_hash(p);
	index = take_entry(hash, now, true);
	if (!index) {
		end_half_open(hash, now); /* the entry that this ends is free in a second */
		return without_entry(ctx, s, OUTCOME_DROP_TABLE_FULL);
	}

	c = conn_at(index);
	if (!c)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	flags = link_template(s, index) | begin_splice(p, c, index);
	WRITE(s->state, fill(c, p, d, slot, flags | own_port_flag(s, d) | (from_here(p) ? STATE_FLAG_LOCAL : 0), k));
	state = READ(s->state); /* hides the value from the verifier, which would follow each possibility */

	if (sees_replies(d->forwarding))
		c->hop = client_hop(ctx, p);
	if (is_fullnat(state) && (failure = bind_port(index, state, s->service.locals, now)))
		return not_bound(failure, index, flags);

	inserted = insert_uncounted(p, hash, c, index, state);
	if (has_lived(inserted))
		move_half_open(0, state);
	if (inserted != INSERTED)
		return not_inserted(ctx, s, inserted, index, flags);
	if (flags & STATE_FLAG_CONTROLLED)
		begin_controlled(index, state);
	if (p->flags & PACKET_FIRST_FRAGMENT)
		remember_fragment(p, s->fragment);

	count_new(slot);
	if (d->flags & DEST_PROBED && p->event == EVENT_SYN)
		follow_syn(slot, index, is_busy(d));
	if (is_sample_due(d, k))
		begin_sample(ctx, p, index);
	if (p->flags & PACKET_QUOTED)
		return tail_call(ctx, STAGE_ICMP); /* now the error finds its connection */
	if (is_spliced(state))
		return into_splice(ctx, p, index);

	count_in(slot, p->length);
	return deliver_on(ctx, p, c, index, d, state, now);
}
