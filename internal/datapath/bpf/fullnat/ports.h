/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Choosing the local address and port of a new FULLNAT connection.
 *
 * Each server goes through all pairs in turn, so a pair rests for as long as possible before it is used again. A
 * connection keeps its port until its entry ends, which by default is after the server's TIME_WAIT. */
#pragma once

#include "table/alloc.h"

#define MAX_LOCAL_ADDRESSES 256 /* of one service */
#define FIRST_LOCAL_PORT 1024
#define PATIENT_TRIES 8       /* pairs that are tried before a closed connection has to give up its port early */
#define PORT_TRIES 128        /* in all; with 95 % of the ports open, one search in 500 fails */
#define PORT_BATCH 128        /* turns that a CPU takes at once from a busy server */
#define SERVER_TIME_WAIT 60000 /* ms: Linux's TCP_TIMEWAIT_LEN */

/* A service's local addresses, IPv4 first. */
struct local_set {
	__u32 ipv4; /* how many */
	__u32 ipv6;
	union addr addr[MAX_LOCAL_ADDRESSES];
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* grows; row 0 is the empty set */
	__type(key, __u32);
	__type(value, struct local_set);
} local_sets SEC(".maps"); /* Go; a row in use is not written any more */

/* The ports that the host's own connections leave alone: two runs, around its ephemeral range. */
struct local_ports {
	__u16 count;
	__u16 low;  /* how many of them begin at FIRST_LOCAL_PORT */
	__u16 high; /* the first port of the others */
	__u16 step; /* between those */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct local_ports);
} port_ranges SEC(".maps"); /* Go */

/* other_holder returns the index of another entry that has a reply slot for the hash, or 0. It compares only signatures:
 * a false match costs one more try. */
static __always_inline __u32 other_holder(__u64 hash, __u32 index)
{
	for (__u32 neighbour = 0; neighbour < 2; neighbour++) {
		struct bucket *b = bucket_at(hash, neighbour);

		if (!b)
			return 0;
		for (__u32 i = 0; i < BUCKET_SLOTS; i++) {
			__u64 word = READ(b->slot[i]);

			if (word >> 32 == hash >> 32 && word & SLOT_REVERSE && SLOT_INDEX(word) != index)
				return SLOT_INDEX(word);
		}
	}

	return 0;
}

/* claim_slot publishes an entry's reply slot. It returns the index of the entry that holds the slot afterwards, which is
 * the caller's on success, or 0 if the buckets are full.
 *
 * Each CPU publishes first, with a full barrier, and then looks for another holder. So two never keep the same port,
 * though both may give it up. */
static __always_inline __u32 claim_slot(__u64 hash, __u32 index)
{
	__u64 word = slot_word(hash, index | SLOT_REVERSE);
	__u32 holder;

	if (!publish_first(hash, word) && publish(hash, word) < 0)
		return 0;

	holder = other_holder(hash, index);
	if (!holder)
		return index;

	retract(hash, word);
	return holder;
}

/* claim_binding is claim_slot for a filled entry and its binding. */
__noinline __u32 claim_binding(__u32 index, __u64 state)
{
	struct conn *c = conn_at(index);
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	__u64 hash;

	if (!d)
		return 0;

	hash = hash_binding(c, index, d, state);
	prefetch_bucket(hash, 1); /* so that both cache misses overlap */
	spill_replies(c, d, state);
	return claim_slot(hash, index);
}

/* unbind gives up the port of an entry that did not become LIVE. */
__noinline int unbind(__u32 index, __u64 state)
{
	struct conn *c = conn_at(index);
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	__u64 hash;

	if (!d)
		return 0;
	hash = hash_binding(c, index, d, state);
	return retract(hash, slot_word(hash, index | SLOT_REVERSE));
}

/* end_closed ends a closed connection that has been quiet for at least that many ms, and returns 1 if it did. */
static __always_inline int end_closed(__u32 index, __u32 now, __u32 quiet)
{
	struct conn *c = conn_at(index);
	__u64 state = c ? READ_ACQUIRE(c->state) : 0;

	return c && overdue(c, state, now) > quiet && expire_if(index, state);
}

struct port_search {
	__u64 state;  /* the new entry's */
	__u32 index;
	__u32 locals; /* row of local_sets */
	__u32 turn;   /* the server's */
	__u32 now;
	__u32 failure; /* the outcome if the search ends here; 0: the entry is bound */
};

/* choose_pair writes a pair of address and port into the binding: the one with that number, modulo all pairs. A service
 * without an address of the server's family uses the director's own. It returns false if there is none. */
static __always_inline bool choose_pair(struct binding *b, const struct dest *d, __u32 locals, __u64 number)
{
	struct local_set *set = bpf_map_lookup_elem(&local_sets, &locals);
	__u32 zero = 0, addresses, port;
	struct local_ports *ports = bpf_map_lookup_elem(&port_ranges, &zero);

	if (!set || !ports || !ports->count)
		return false;

	addresses = d->rip_family == FAMILY_V4 ? set->ipv4 : set->ipv6;
	if (addresses) {
		__u64 at = (d->rip_family == FAMILY_V4 ? 0 : set->ipv4) + number % addresses;

		b->addr = set->addr[at % MAX_LOCAL_ADDRESSES];
		number /= addresses;
	} else {
		b->addr = d->source;
	}

	port = number % ports->count;
	b->port = bpf_htons(port < ports->low ? FIRST_LOCAL_PORT + port : ports->high + (port - ports->low) * ports->step);
	return b->addr.half[0] | b->addr.half[1];
}

/* try_port tries one pair, and returns 1 if the search is over. The first is the server's next in turn. The others lie a
 * large prime apart, so that a run of long connections doesn't block the search. After PATIENT_TRIES it starts over. */
__noinline int try_port(struct port_search *s, __u32 try)
{
	struct conn *c = s ? conn_at(s->index) : NULL;
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;
	struct binding *b = d ? binding_at(s->index) : NULL;
	bool patient = try < PATIENT_TRIES;
	__u32 holder;

	if (!b)
		return 1;

	if (!choose_pair(b, d, s->locals, s->turn + (patient ? try : try - PATIENT_TRIES) * 2654435761ull)) {
		s->failure = OUTCOME_DROP_NO_SOURCE;
		return 1;
	}

	holder = claim_binding(s->index, s->state);
	if (holder != s->index && end_closed(holder, s->now, patient ? SERVER_TIME_WAIT : 0))
		holder = claim_binding(s->index, s->state);
	if (holder != s->index)
		return 0;

	s->failure = 0;
	return 1;
}

static long try_next_port(__u32 step, struct port_search *s)
{
	__u64 over = try_port(s, step);

	MERGE(over); /* the verifier must see the mask */
	return over & 1;
}

/* port_batch returns this CPU's turns at a busy server, of which at least one is left; NULL if it has none. A server that
 * finds another's turns in its row wears them down, so that it gets the row in the end. */
static __always_inline struct port_batch *port_batch(struct dest *d, __u32 slot)
{
	struct batches *own = is_busy(d) ? own_batches() : NULL;
	struct port_batch *batch;

	if (!own)
		return NULL;

	batch = &own->ports[slot % BATCH_ROWS];
	if (unlikely(!batch->left))
		*batch = (struct port_batch){ slot, __sync_fetch_and_add(&d->port_turn, PORT_BATCH), PORT_BATCH };
	if (likely(batch->slot == slot))
		return batch;

	batch->left--;
	return NULL;
}

/* first_turn differs between services that share a server, and between loads. */
static __always_inline __u32 first_turn(__u32 slot)
{
	return mix(hash_seed, slot) >> 40;
}

/* pass_turn moves on to a server's next turn, and returns the one before. */
static __always_inline __u32 pass_turn(struct dest *d, struct port_batch *batch)
{
	if (!batch)
		return __sync_fetch_and_add(&d->port_turn, 1);
	batch->left--;
	return batch->next++;
}

/* reply_hash writes the pair of a turn into a TCP connection's binding. It returns the hash of its replies, or 0 if there
 * is no pair. */
static __always_inline __u64 reply_hash(struct binding *b, const struct dest *d, __be16 port, __u32 locals, __u32 turn)
{
	if (!choose_pair(b, d, locals, turn))
		return 0;
	return hash_tuple(&d->addr, &b->addr, port | (__u32)b->port << 16, IPPROTO_TCP | d->rip_family << 8);
}

/* bind_next_port is the first try of bind_port, for the short path. It returns 0, and leaves the turn to bind_port, if the
 * pair is not free. */
__noinline int bind_next_port(__u32 index, __u64 state, __u32 locals)
{
	struct conn *c = conn_at(index);
	__u32 slot = c ? READ(c->dest) : 0, turn;
	struct batches *own = own_batches();
	struct binding *b = binding_at(index), next;
	struct dest *d = dest_at(slot);
	struct port_batch *batch;
	__u64 hash;

	if (!c || !d || !b || !own)
		return 0;

	batch = port_batch(d, slot);
	turn = (batch ? batch->next : READ(d->port_turn)) + first_turn(slot);
	hash = reply_hash(b, d, server_port(c, d, state), locals, turn);
	own->reply_hash = reply_hash(&next, d, server_port(c, d, state), locals, turn + 1);
	spill_replies(c, d, state);

	if (!hash || claim_slot(hash, index) != index)
		return 0;

	pass_turn(d, batch);
	return 1;
}

/* bind_port binds a filled entry that is not in use yet. It returns 0, or the outcome for the packet that failed. */
__noinline int bind_port(__u32 index, __u64 state, __u32 locals, __u32 now)
{
	struct port_search s = { state, index, locals, 0, now, OUTCOME_DROP_NO_PORT };
	struct conn *c = conn_at(index);
	struct dest *d = c ? dest_at(READ(c->dest)) : NULL;

	if (!d || !has_fullnat)
		return OUTCOME_DROP_INTERNAL;
	s.turn = pass_turn(d, port_batch(d, c->dest)) + first_turn(c->dest);
	bpf_loop(PORT_TRIES, try_next_port, &s, 0);
	return s.failure;
}

/* abandon frees an entry that was never published, so that a flood without ports leaves no resting entries. An inherited
 * one is left to the timer. */
__noinline int abandon(__u32 index)
{
	struct conn *c = conn_at(index);

	if (c && tag_of(index) == TAG_TAKEN)
		release(c, index, READ(c->state));
	else if (c)
		WRITE(c->state, with_life(READ(c->state), LIFE_DEAD));
	return 0;
}
