/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Persistence. A client's first connection creates a template, and its later connections go to the template's
 * server. Clients that are equal under the service's netmask share one. A template is an entry of the connection
 * table, keyed by the masked client address, port 0 and the service. As in ip_vs, it lives for the -p timeout after
 * the last connection began, and then in steps of a minute while any of its connections exists. */
#pragma once

#include "conn/connect.h"
#include "schedule/schedule.h"
#include "admit/service.h"

/* template_packet builds the lookup key of the packet's template. A template covers one port of the VIP. For a
 * service on port 0, and for FTP, whose data uses other ports, it covers the whole VIP. For a firewall mark it
 * covers everything with that mark. */
static __always_inline void template_packet(struct packet *t, const struct scratch *s)
{
	const struct packet *p = &s->packet;

	t->source.half[0] = p->source.half[0] & s->service.mask.half[0];
	t->source.half[1] = p->source.half[1] & s->service.mask.half[1];
	t->destination = s->key.addr;
	t->sport = 0;
	t->dport = s->key.port == bpf_htons(FTP_PORT) ? 0 : s->key.port;
	t->protocol = s->key.protocol;
	t->family = s->key.family | FAMILY_TEMPLATE;
	hash_packet(t);
}

/* is_in_use reports whether a template has an active connection or, for UDP, any connection. */
static __always_inline bool is_in_use(const struct conn *t)
{
	__u64 count = READ(t->hop);

	return t->protocol == IPPROTO_UDP ? CONTROLLED(count) : count >> 32;
}

/* template_is_valid reports whether a template may still send clients to its server. */
static __always_inline bool template_is_valid(const struct conn *t, const struct control *k)
{
	struct dest *d = dest_at(t->dest);

	if (!d || (d->flags & (DEST_AVAILABLE | DEST_FAILED)) != DEST_AVAILABLE)
		return false;
	if (d->flags & DEST_DRAIN && !is_in_use(t))
		return false;
	return READ(d->weight) || !tuned(k, TUNE_EXPIRE_QUIESCENT_TEMPLATE);
}

/* invalidate hides a template from lookups. As in ip_vs, it stays in listings until it expires, with port 65535. */
__noinline int invalidate(__u32 index)
{
	struct conn *t = conn_at(index);

	if (!t)
		return 0;
	unpublish(index, hash_forward(t));
	__sync_fetch_and_or(&t->state, STATE_FLAG_OWN_PORT);
	WRITE(t->vport, 0xffff);
	return 1;
}

/* use_template continues with a template's server, and restarts the template's timeout. */
static __always_inline int use_template(struct context *ctx, struct scratch *s, struct conn *t, __u32 index,
				const struct control *k)
{
	WRITE(t->seen, READ(k->now));
	if (READ(t->state) & STATE_FLAG_ADOPTED)
		__sync_fetch_and_and(&t->state, ~STATE_FLAG_ADOPTED);
	s->slot = t->dest;
	s->controller.index = index;
	s->controller.generation = STATE_GENERATION(READ(t->state));
	return tail_call(ctx, STAGE_CONNECT);
}

/* persist sends the packet to the server of its client's template; without one a server is scheduled. */
static __always_inline int persist(struct context *ctx, struct scratch *s)
{
	struct control *k = control();
	struct packet wanted = {};
	struct conn *t;
	__u32 slot;

	if (!k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	template_packet(&wanted, s);
	t = find(&wanted, &slot);
	if (t && expired(t, READ(t->state), READ(k->now)) && !CONTROLLED(READ(t->hop))) {
		expire(SLOT_INDEX(slot));
		t = NULL;
	}

	if (!t)
		return schedule(ctx, &s->service);

	if (!template_is_valid(t, k)) {
		invalidate(SLOT_INDEX(slot));
		return schedule(ctx, &s->service);
	}

	if (s->packet.flags & PACKET_REUSES)
		end_reused(&s->packet);

	return use_template(ctx, s, t, SLOT_INDEX(slot), k);
}

/* fill_template returns the state word. */
static __always_inline __u64 fill_template(struct conn *c, const struct packet *t,
					   const struct scratch *s, const struct dest *d, __u32 now)
{
	__u64 word = READ(c->state) & STATE_GENERATION_BITS;

	word |= (__u64)(d->forwarding & 3) << STATE_FORWARD_SHIFT;
	if (!t->dport)
		word |= STATE_FLAG_OWN_PORT;

	word |= (__u64)(s->service.persistence & 0xffffff) << STATE_TIMEOUT_SHIFT;
	fill_tuple(c, t);
	c->dest = s->slot;
	c->seen = now;
	return with_life(word, LIFE_NEW);
}

/* begin_template creates a template for the scheduled server. If another CPU created one first, its server is used. */
static __always_inline int begin_template(struct context *ctx, struct scratch *s)
{
	struct dest *d = dest_at(s->slot);
	struct control *k = control();
	struct packet t = {};
	struct conn *c;
	enum inserted inserted;
	__u32 index, slot;
	__u64 hash;

	if (!d || !k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	template_packet(&t, s);
	if (!may_create_entry(&s->packet, k))
		return without_entry(ctx, s, OUTCOME_DROP_HALF_OPEN);

	hash = source_hash(&t);
	index = take_entry(hash, READ(k->now), true);
	c = conn_at(index);
	if (!index || !c) {
		end_half_open(hash, READ(k->now));
		return without_entry(ctx, s, OUTCOME_DROP_TABLE_FULL);
	}

	inserted = insert(&t, hash, c, index, fill_template(c, &t, s, d, READ(k->now)));
	if (inserted == INSERTED)
		return use_template(ctx, s, c, index, k);
	if (inserted != INSERTED_BY_RIVAL)
		return without_entry(ctx, s, OUTCOME_DROP_TABLE_FULL);

	c = find(&t, &slot);
	if (!c)
		return finish(OUTCOME_DROP_CONTENDED, XDP_DROP);

	return use_template(ctx, s, c, SLOT_INDEX(slot), k);
}
