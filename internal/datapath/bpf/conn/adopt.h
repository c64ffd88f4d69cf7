/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Connections synced from peer directors, so that this one can take over their traffic. They are ordinary entries
 * with STATE_FLAG_ADOPTED set. The first packet clears the flag; until then they are not synced back to the peers. */
#pragma once

#include "conn/adopt_ecmp.h"
#include "conn/connect.h"

enum adoption {
	ADOPTION_DONE,
	ADOPTION_OURS,      /* our own entry is newer */
	ADOPTION_NO_SERVER, /* the slot now belongs to another server */
	ADOPTION_FULL,
};

#define PEERS_BITS (STATE_MASK | STATE_FLAG_OWN_PORT | STATE_FLAG_INACTIVE | STATE_FLAG_SPLICED)
#define ADOPTED_WORD (PEERS_BITS | 0xffffffull << STATE_TIMEOUT_SHIFT)

static __always_inline __u64 adopted_word(const struct adopted *a)
{
	return (a->state & PEERS_BITS) | STATE_FLAG_ADOPTED |
	       (__u64)(a->timeout & 0xffffff) << STATE_TIMEOUT_SHIFT;
}

/* renew updates an existing entry with the state that a peer sent. */
static __always_inline int renew(struct conn *c, __u32 index, __u64 old, const struct adopted *a,
				 const struct control *k)
{
	__u64 word = (old & ~(ADOPTED_WORD | STATE_FLAG_PINNED)) | adopted_word(a);

	adopt_splice(a, index, old);
	WRITE(c->seen, READ(k->now));

	if (STATE_LIFE(old) != LIFE_LIVE || __sync_val_compare_and_swap(&c->state, old, word) != old)
		return ADOPTION_OURS;
	if (c->family & FAMILY_TEMPLATE)
		return ADOPTION_DONE;

	count_half_open(old, word);
	count_move(index, a->slot, old, word);
	return ADOPTION_DONE;
}

/* adopted_forwarding returns the method of a peer's connection: FULLNAT if it has a binding, and else the server's. */
static __always_inline __u32 adopted_forwarding(const struct adopted *a, const struct dest *d)
{
	if (a->family & FAMILY_TEMPLATE)
		return d->forwarding;
	return has_fullnat && a->lport ? FORWARD_FULLNAT : forwarding_to(d);
}

/* adopt_binding gives a filled entry the peer's local address and port, and returns 1 if it has them. The peer has
 * reused the port if another connection holds it here, so that one ends, unless it is our own and still open. */
__noinline int adopt_binding(__u32 index, __u64 state)
{
	__u32 holder = claim_binding(index, state);
	struct conn *other = conn_at(holder);
	__u64 word;

	if (holder == index || !other)
		return holder == index;

	word = READ_ACQUIRE(other->state);
	if (!is_fullnat(word) || is_closed(state) || !(word & STATE_FLAG_ADOPTED || is_closed(word)))
		return 0;

	expire_if(holder, word);
	return claim_binding(index, state) == index;
}

/* has_binding reports whether an entry has the binding that the peer sent. */
static __always_inline bool has_binding(__u32 index, __u64 state, const struct adopted *a)
{
	struct binding *b = is_fullnat(state) ? binding_at(index) : NULL;

	return b ? b->port == a->lport && same_addr(&b->addr, &a->local) : !a->lport;
}

/* begin_adopted creates an entry. If a packet has created the same connection meanwhile, that entry wins. */
static __always_inline int begin_adopted(const struct packet *p, const struct adopted *a, const struct dest *d,
					 const struct control *k)
{
	__u64 hash = source_hash(p), state;
	__u32 now = READ(k->now), index = alloc_entry(hash, now);
	struct conn *c = conn_at(index);
	struct binding *b = a->lport ? binding_at(index) : NULL;
	enum inserted inserted;

	if (!index || !c)
		return ADOPTION_FULL;

	state = (READ(c->state) & STATE_GENERATION_BITS) | adopted_word(a) |
		(__u64)(adopted_forwarding(a, d) & 3) << STATE_FORWARD_SHIFT;
	if (!sees_replies(adopted_forwarding(a, d)) && !(p->family & FAMILY_TEMPLATE))
		state |= STATE_FLAG_NOOUTPUT;

	state = with_life(state, LIFE_NEW);
	fill_tuple(c, p);
	c->dest = a->slot;
	c->seen = now;
	adopt_splice(a, index, state);

	if (b) {
		b->addr = a->local;
		b->port = a->lport;
		if (!adopt_binding(index, state)) {
			abandon(index);
			return ADOPTION_OURS;
		}
	}

	inserted = insert(p, hash, c, index, state);
	if (b && inserted != INSERTED)
		unbind(index, state);

	switch (inserted) {
	case INSERTED:
		return ADOPTION_DONE;
	case INSERTED_BY_RIVAL:
		return ADOPTION_OURS;
	default:
		return ADOPTION_FULL;
	}
}

/* ours_is_newer reports whether our entry has seen a later packet than the peer's. A director that comes back
 * receives all of its peers' connections, including old copies of its own. */
static __always_inline bool ours_is_newer(const struct conn *c, const struct adopted *a, const struct dest *d,
					 const struct control *k)
{
	__u32 state = a->state & STATE_MASK;
	__s32 theirs, ours = READ(k->now) - READ(c->seen); /* ms since the last packet */

	if (READ(c->state) & STATE_FLAG_ADOPTED || c->family & FAMILY_TEMPLATE)
		return false;
	theirs = c->protocol == IPPROTO_SCTP ? sctp_timeout(state) : timeout_of(k, d, c->protocol, state);
	theirs = (theirs - a->timeout) * 1000;
	return ours < theirs;
}

#define NOT_MERGED (-1)

/* merge_report applies a peer's report to the entry that has its tuple p. It returns an enum adoption, or NOT_MERGED if it
 * has ended that entry to make way for the peer's. */
__noinline int merge_report(const struct adopted *a, const struct packet *p, __u32 slot)
{
	struct dest *d = a ? dest_at(a->slot) : NULL;
	struct conn *c = conn_at(SLOT_INDEX(slot));
	struct control *k = control();
	__u64 state;
	bool same;

	if (!a || !p || !d || !c || !k)
		return ADOPTION_NO_SERVER;

	/* This program can be preempted for longer than a pin lasts. So it checks the key again, and swaps only if the
	 * state word is still this one. */
	state = READ(c->state);
	if (!belongs(p, slot))
		return ADOPTION_OURS;

	same = READ(c->dest) == a->slot && (c->family & FAMILY_TEMPLATE || has_binding(SLOT_INDEX(slot), state, a));
	if (d->ecmp && same && joins_closes(c, SLOT_INDEX(slot), state, a, k))
		return ADOPTION_DONE;
	if (d->ecmp ? keeps_entry(c, state, a, d, k, same) : ours_is_newer(c, a, d, k))
		return ADOPTION_OURS;
	if (same)
		return renew(c, SLOT_INDEX(slot), state, a, k);

	/* The peer reports the end of an older connection; the client has opened a new one since. UDP is always inactive,
	 * but its replies go to the peer's new port. */
	if (!d->ecmp && a->state & STATE_FLAG_INACTIVE && !(a->lport && a->protocol == IPPROTO_UDP))
		return ADOPTION_OURS;

	expire_if(SLOT_INDEX(slot), state);
	return NOT_MERGED;
}

static __always_inline int adopt(const struct adopted *a)
{
	struct dest *d = dest_at(a->slot);
	struct control *k = control();
	struct packet p = {};
	struct conn *c;
	__u32 slot;
	int result;

	if (!k || !d || !(d->flags & DEST_USED) || !same_addr(&d->addr, &a->server))
		return ADOPTION_NO_SERVER;

	/* FULLNAT needs both a binding and the maps for it. */
	if (!(a->family & FAMILY_TEMPLATE) && (a->lport ? !has_fullnat : forwarding_to(d) == FORWARD_FULLNAT))
		return ADOPTION_NO_SERVER;
	if (a->state & STATE_FLAG_SPLICED && !splicing)
		return ADOPTION_NO_SERVER; /* it waits until a service here needs the maps */

	p.source = a->client;
	p.destination = a->vaddr;
	p.sport = a->cport;
	p.dport = a->vport;
	p.protocol = a->protocol;
	p.family = a->family;
	hash_packet(&p);
	c = find(&p, &slot);
	result = c ? merge_report(a, &p, slot) : NOT_MERGED;
	return result == NOT_MERGED ? begin_adopted(&p, a, d, k) : result;
}
