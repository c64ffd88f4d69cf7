/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Fragments. Only the first has the ports, so it records its connection under the datagram's IP identification, where
 * the later ones look it up. A later fragment for a VIP that arrives before the first is held (hold.h). It is never
 * passed, because the host would reassemble the datagram and answer for the VIP. One from a NAT server is held too,
 * and passed if its first turns out to have no connection. */
#pragma once

#include "conn/existing.h"
#include "packet/parse.h"

struct fragment_key {
	union addr source;
	union addr destination;
	__u32 id;
	__u32 protocol;
};

struct fragment {
	__u32 slot_word;  /* as in a bucket: reverse << 31 | index; 0: see remember_no_reply */
	__u32 generation; /* the entry's, to detect that it was reused */
	__u32 at;         /* clock, ms, when the first fragment came */
};

/* How long after its first fragment a datagram's record holds, in ms. Senders reuse the identification, and an old
 * record would send the early fragments of a new datagram to another server or client. */
#define FRAGMENT_TIME 2000

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 8192);
	__type(key, struct fragment_key);
	__type(value, struct fragment);
} fragments SEC(".maps");

/* fragment_key returns the key of a fragment's datagram. In IPv6 the protocol is no part of it (RFC 8200, Section
 * 4.5). */
static __always_inline struct fragment_key fragment_key(const struct packet *p, __u32 id)
{
	struct fragment_key key = { .id = id, .protocol = p->family == FAMILY_V4 ? p->protocol : 0 };

	key.source = p->source;
	key.destination = p->destination;
	return key;
}

/* remember_fragment records the first fragment's connection for the later fragments. */
static __always_inline void remember_fragment(const struct packet *p, __u32 id)
{
	struct fragment_key key = fragment_key(p, id);
	struct fragment f = { .at = now_ms() };
	struct conn *c = find(p, &f.slot_word);

	if (!c)
		return;
	f.generation = STATE_GENERATION(READ(c->state));
	bpf_map_update_elem(&fragments, &key, &f, BPF_ANY);
}

static __always_inline struct fragment *recent_fragment(const struct fragment_key *key)
{
	struct fragment *f = bpf_map_lookup_elem(&fragments, key);
	__s32 age;

	if (!f)
		return NULL;
	age = now_ms() - READ(f->at); /* below 0 if another CPU has read the clock after us */
	return age < FRAGMENT_TIME && age > -FRAGMENT_TIME ? f : NULL;
}

/* find_fragment returns the record of a datagram whose first fragment had a connection, or NULL. */
static __always_inline struct fragment *find_fragment(const struct fragment_key *key)
{
	struct fragment *f = recent_fragment(key);

	return f && READ(f->slot_word) ? f : NULL;
}

/* remember_no_reply records that a first fragment has no connection. A NAT server has traffic of its own too, whose
 * later fragments must not wait. */
static __always_inline void remember_no_reply(const struct fragment_key *key)
{
	struct fragment none = { .at = now_ms() };

	if (is_nat_server(&key->source))
		bpf_map_update_elem(&fragments, key, &none, BPF_ANY);
}

/* may_be_reply reports whether a later fragment is a NAT server's, and its first has not shown that it is no reply. */
static __always_inline bool may_be_reply(const struct fragment_key *key)
{
	struct fragment *f;

	if (!is_nat_server(&key->source))
		return false;
	f = recent_fragment(key);
	return !f || READ(f->slot_word);
}

/* conn_of_fragment returns the connection of a datagram's first fragment, or NULL if that has ended. */
static __always_inline struct conn *conn_of_fragment(const struct fragment *f)
{
	struct conn *c = conn_at(SLOT_INDEX(f->slot_word));

	return c && in_use(READ(c->state)) && STATE_GENERATION(READ(c->state)) == f->generation ? c : NULL;
}

static __always_inline int later_to_host(struct context *ctx, const struct packet *p,
					 const struct conn *c, const struct dest *d)
{
	__u64 gain;

	if (STATE_FORWARD(READ(c->state)) == FORWARD_MASQ && !replace_addr(ctx, p, false, &d->addr, &gain))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return finish(OUTCOME_PASS_LOCAL_SERVER, XDP_PASS);
}

/* In a later fragment the addresses alone are translated: ports and checksum were in the first. */
static __always_inline int later_to_server(struct context *ctx, struct packet *p,
					   const struct conn *c, __u32 now)
{
	struct dest *d = dest_at(c->dest);
	enum resolved r;
	__u64 gain;
	__u64 hop;
	__u32 mtu;

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (!(d->flags & DEST_AVAILABLE))
		return finish(OUTCOME_DROP_SERVER_GONE, XDP_DROP);

	count_in(c->dest, p->length);
	if (d->flags & DEST_LOCAL)
		return later_to_host(ctx, p, c, d);

	if (STATE_FORWARD(READ(c->state)) == FORWARD_TUNNEL) {
		p->hash = hash_forward(c); /* take the same path as the first fragment */
		return into_tunnel(ctx, p, c->dest, OUTCOME_FORWARD_FRAGMENT);
	}

	r = resolve_dest(ctx, d, now, &hop, &mtu);
	if (r != HOP_FOUND)
		return unresolved(r);

	mtu = mtu_for(ctx, p, hop, mtu);
	if (mtu && !may_cut(ctx, p))
		return finish(OUTCOME_DROP_FRAGMENT, XDP_DROP); /* only the first fragment gets an ICMP error */
	if (STATE_FORWARD(READ(c->state)) == FORWARD_MASQ &&
	    !replace_addr(ctx, p, false, &d->addr, &gain))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return send(ctx, p, hop, mtu, OUTCOME_FORWARD_FRAGMENT);
}

static __always_inline int later_to_client(struct context *ctx, const struct packet *p,
					   struct conn *c, __u32 now)
{
	struct dest *d = dest_at(c->dest);
	enum resolved r;
	__u64 gain;
	__u64 hop;
	__u32 mtu;

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	count_out(d, c->dest, p->length);
	if (!replace_addr(ctx, p, true, &c->vaddr, &gain))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (READ(c->state) & STATE_FLAG_LOCAL)
		return into_lo(ctx, OUTCOME_FORWARD_FRAGMENT);

	r = resolve_client(ctx, c, now, &hop);
	if (r != HOP_FOUND)
		return unresolved(r);

	mtu = mtu_for(ctx, p, hop, 0);
	if (mtu && !may_cut(ctx, p))
		return finish(OUTCOME_DROP_FRAGMENT, XDP_DROP);

	return send(ctx, p, hop, mtu, OUTCOME_FORWARD_FRAGMENT);
}

/* access_denies_fragment applies the access rules to a later fragment. A rule for a port can't match it, but stops
 * the first fragment. */
static __always_inline bool access_denies_fragment(const struct packet *p)
{
	struct control *k = control();

	return k && access_denies(p, k);
}

/* forward_later_fragment sends a fragment without ports the same way as its first fragment. */
static __always_inline int forward_later_fragment(struct context *ctx, struct packet *p,
				 const struct fragment *f)
{
	struct conn *c = conn_of_fragment(f);

	if (!c)
		return finish(OUTCOME_DROP_FRAGMENT, XDP_DROP);
	if (!(f->slot_word & SLOT_REVERSE) && access_denies_fragment(p))
		return finish(OUTCOME_DROP_ACCESS, XDP_DROP);

	/* IPv4 answers no fragment but the first (RFC 1122, Section 3.2.2). */
	if (p->hops <= 1 && p->family == FAMILY_V4)
		return finish(OUTCOME_DROP_FRAGMENT, XDP_DROP);
	if (is_fullnat(READ(c->state)))
		return follow_fullnat(ctx, p, c, f->slot_word, OUTCOME_FORWARD_FRAGMENT);
	if (p->hops <= 1)
		return answer(ctx, p, f->slot_word & SLOT_REVERSE ? &c->vaddr : &p->destination,
			      ANSWER_TIME_EXCEEDED, 0);
	if (f->slot_word & SLOT_REVERSE)
		return later_to_client(ctx, p, c, now_ms());

	return later_to_server(ctx, p, c, now_ms());
}
