/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* FTP's data connections through NAT (docs/design/translation.md#ftp).
 *
 * An announced connection is an expectation: a NAT entry in the state NONE, with 0 for the port that its SYN will come
 * from. Its addresses are those of the control connection, whatever the announcement says. The SYN replaces it with an
 * ordinary entry. */
#pragma once

#include "conn/connect.h"

#define EXPECTATION_TIMEOUT 60 /* seconds */
#define RESERVATION 5000       /* ms for which an expectation keeps its port from other servers; allows for two lost SYNs */

static __always_inline bool is_expectation(const struct conn *c, __u64 state, __u32 now)
{
	return (state & (STATE_MASK | STATE_FLAG_OWN_PORT)) == (TCP_NONE | STATE_FLAG_OWN_PORT) &&
	       STATE_FORWARD(state) == FORWARD_MASQ && !expired(c, state, now);
}

/* may_be_expected reports whether a packet is worth the search for an expectation. A service on the packet's own port
 * comes first, and so does one by firewall mark. Such a service, or one on port 0, can carry FTP too. */
static __always_inline bool may_be_expected(const struct scratch *s, bool has_service, __u32 uses)
{
	const struct packet *p = &s->packet;

	if (!(uses & (has_service ? USES_FTP : USES_FTP | USES_ANY_PORT | USES_HOST_MARKS)))
		return false;
	return p->protocol == IPPROTO_TCP && (p->flags & (PACKET_OPENS | PACKET_RST | PACKET_QUOTED)) == PACKET_OPENS &&
	       (!has_service || (s->key.protocol && s->key.port != p->dport));
}

/* is_expected reports whether a SYN has an expectation, and sets s->slot to that. With SLOT_REVERSE the SYN is the
 * server's. */
static __always_inline bool is_expected(struct scratch *s, __u32 now)
{
	struct packet *p = &s->packet;
	__be16 port = p->sport;
	struct conn *c;

	p->sport = 0;
	hash_packet(p);
	c = find(p, &s->slot);
	p->sport = port;
	hash_packet(p);
	return c && is_expectation(c, READ(c->state), now);
}

/* An entry to create. */
struct related {
	struct packet tuple; /* as from the client */
	struct controller control;
	__u64 hop;
	__u64 flags; /* STATE_FLAG_LOCAL, or 0 */
	__u32 dest;
};

/* relate describes an entry with the addresses and the server of another. */
static __always_inline void relate(struct related *r, const struct conn *c, __be16 cport, __be16 vport)
{
	r->tuple.source = c->client;
	r->tuple.destination = c->vaddr;
	r->tuple.sport = cport;
	r->tuple.dport = vport;
	r->tuple.protocol = IPPROTO_TCP;
	r->tuple.family = c->family;
	hash_packet(&r->tuple);
	r->hop = READ(c->hop);
	r->flags = READ(c->state) & STATE_FLAG_LOCAL;
	r->dest = c->dest;
}

/* free_tuple ends the expectation or closed connection that has r's tuple. It returns false instead if another server
 * has just announced the same port to the client, whose SYN would not show which of the two it is for. */
static __always_inline bool free_tuple(const struct related *r, __u32 now)
{
	__u32 slot;
	struct conn *c = find(&r->tuple, &slot);
	__u64 state = c ? READ(c->state) : 0;

	if (!c || !(state & STATE_FLAG_INACTIVE) || slot & SLOT_REVERSE)
		return true;
	if (is_expectation(c, state, now) && READ(c->dest) != r->dest && (__s32)(now - READ(c->seen)) < RESERVATION)
		return false;

	expire_if(slot, state);
	return true;
}

/* begin_related creates an entry in the state NONE, unless an open connection has its tuple. It returns false if the
 * table is full. */
static __always_inline bool begin_related(const struct related *r, __u32 now)
{
	__u64 hash = source_hash(&r->tuple), state;
	struct controller *control;
	struct conn *c;
	__u32 index;

	index = alloc_entry(hash, now);
	c = conn_at(index);
	control = bpf_map_lookup_elem(&controllers, &index);
	if (!index || !c || !control)
		return false;

	state = (READ(c->state) & STATE_GENERATION_BITS) | STATE_FLAG_OWN_PORT | STATE_FLAG_INACTIVE | r->flags |
		(__u64)EXPECTATION_TIMEOUT << STATE_TIMEOUT_SHIFT;
	*control = r->control;
	fill_tuple(c, &r->tuple);
	c->dest = r->dest;
	c->hop = r->hop;
	c->seen = now;
	return insert(&r->tuple, hash, c, index, with_life(state, LIFE_NEW)) <= INSERTED_BY_RIVAL;
}
