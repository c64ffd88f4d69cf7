/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The short path for a SYN: service, scheduler, entry and lane in one function, with the frame compared in place.
 *
 * It has two ways out. Until the SYN is admitted, nothing has changed, and the full path starts from the beginning.
 * After that, the full path goes on with the scheduler, or with the server that was picked here. */
#pragma once

#include "schedule/busy.h"
#include "conn/connect.h"
#include "schedule/hashing.h"
#include "quick/quick_access.h"
#include "quick/quick_send.h"
#include "admit/service.h"

/* The flags of services that need nothing special: ip_vs's own, and those of ours that a plain SYN does not depend on. */
#define PLAIN_SERVICE (0xffff | SERVICE_WAITS | SERVICE_QUICK_PROBE | SERVICE_ECMP)

/* may_be_from_server reports whether a SYN may be a reply within a connection. */
static __always_inline bool may_be_from_server(struct plain f)
{
	__u32 index = tagged(plain_hash(f, DESTINATION), &(__u64){ 0 });
	struct conn *c = index ? conn_at(index) : NULL;

	return c && READ(c->cport) == plain_ports(f)[DESTINATION];
}

/* may_be_known reports whether a SYN may belong to a connection, as a request or as a reply. If not, and its home is
 * taken, it prefetches the entry that the connection will get. */
static __always_inline bool may_be_known(struct plain f, __u64 hash)
{
	__u32 index;
	__u64 word;

	if (may_be_from_server(f) || tagged(hash, &word) || SPILLS(word))
		return true;
	if (tag_in(word, home_of(hash)) != TAG_FREE && (index = with_tag(set_number(home_of(hash)), word, TAG_FREE)))
		prefetch_entry(index);
	return false;
}

/* known_service is service_at by way of this CPU's copies, which saves the calls of a hash lookup. It leaves the key's
 * epoch unset. */
static __always_inline struct service *known_service(struct service_key *key, const struct control *k)
{
	__u32 kind = *(pair32 *)&key->port, stamp = lane_stamp(k);
	struct batches *own = own_batches();
	struct known_service *known;
	struct service *stored;

	if (!own)
		return NULL;

	known = &own->services[((key->addr.word[3] ^ kind) * 0x9e3779b9u >> 24) % KNOWN_SERVICES];
	if (likely(known->stamp == stamp && *(pair32 *)&known->key.port == kind && same_addr(&known->key.addr, &key->addr)))
		return &known->service;

	FENCE(stamp); /* the stamp first, as in open_lane */
	stored = service_at(key, k);
	if (!stored)
		return NULL;

	known->key = *key;
	known->service = *stored;
	known->stamp = stamp;
	return &known->service;
}

/* plain_service fills in the key of a SYN's service. It returns the service, or NULL if the SYN needs the full path. */
static __always_inline struct service *plain_service(struct plain f, struct service_key *key, const struct control *k)
{
	struct service *service;

	if (READ(k->drop_rate) || READ(k->limit_rate))
		return NULL;

	key->addr = plain_packet(f).destination;
	*(pair32 *)&key->port = plain_ports(f)[DESTINATION] | (__u32)(f.protocol | f.family << 8) << 16;
	service = known_service(key, k);
	return service && !(service->flags & ~PLAIN_SERVICE) ? service : NULL;
}

/* admits makes the checks of new_conn, and counts the hit of an access rule if they all pass. */
static __always_inline bool admits(struct context *ctx, struct plain f, const struct service_key *key, __u32 in,
				   const struct control *k)
{
	__u32 rule;

	if (!is_own_mac(ctx, in, *(__u64 *)f.data & MAC_BITS) || is_standby(&key->addr, k) ||
	    plain_ports(f)[SOURCE] == bpf_htons(FTP_DATA_PORT) || (AT_TC ? in == LOOPBACK_IFINDEX : is_handed_over(f.data)))
		return false;
	if (!(READ(k->uses) & USES_ACCESS))
		return true;

	rule = search_rule(ctx);
	if (rule == DENIED)
		return false;

	count_quick_hit(rule);
	return true;
}

struct pick {
	__u32 slot;
	__u32 tournament; /* the block, if its scheduler compares costs; BUSY_SERVICE if the service is busy */
};

#define BUSY_SERVICE 0xffffffff

/* quick_pick runs the most common schedulers. It returns NO_SERVER if it leaves that to a stage. */
static __always_inline struct pick quick_pick(struct plain f, const struct service *stored, __u64 hash, const struct control *k)
{
	struct service s = { /* never reaches memory */
		.id = READ(stored->id), .block = READ(stored->block), .flags = stored->flags, .scheduler = stored->scheduler,
	};
	struct pace *busy = note_pace(s.id, k);
	struct block_head *head = block_head(&s);
	struct packet p = plain_packet(f);

	if (!head || s.flags & SERVICE_PERSISTENT)
		return (struct pick){ NO_SERVER, 0 };

	switch (stage_of(s.scheduler)) {
	case STAGE_WALK:
		if (busy)
			return (struct pick){ pick_own_neighbour(head, s.block, busy), BUSY_SERVICE };
		return (struct pick){ pick_neighbour(head, s.block), 0 };
	case STAGE_LEAST:
		if (busy)
			return (struct pick){ pick_busy_least(&s), BUSY_SERVICE };
		return (struct pick){ pick_least(&s, hash >> 16), s.block };
	default:
		if (s.scheduler != SCHED_MH)
			return (struct pick){ NO_SERVER, 0 };
		return (struct pick){ own_maglev(s.block, client_number(&s, &p)), busy ? BUSY_SERVICE : 0 };
	}
}

/* count_picked counts a new connection at its server. */
static __always_inline void count_picked(struct pick pick, const struct dest *d)
{
	if (pick.tournament == BUSY_SERVICE && tally(pick.slot, CONNS_ACTIVE))
		return;
	add_conns(pick.slot, d, CONNS_ACTIVE);
	if (pick.tournament == BUSY_SERVICE)
		mark_dirty(d);
	else if (pick.tournament)
		rescan_group(pick.tournament, READ(d->group)); /* cheaper than marking it dirty for the next SYN */
}

/* quick_connect is connect for a server with a lane, a set that has room and no spills, and a connection outside the
 * sample. It returns ADMITTED, and leaves no trace, in any other case. */
static __always_inline int quick_connect(struct context *ctx, struct plain f, const struct service_key *key, __u64 hash,
					 struct pick pick, __u32 locals, __u32 in, const struct control *k)
{
	struct packet p = plain_packet(f);
	__u32 slot = pick.slot;
	struct dest *d = dest_at(slot);
	struct conn *c;
	struct lane *l;
	__u32 index;
	__u64 state;

	if (!d || !serves(d, key) || (READ(d->forwarding) > FORWARD_ROUTE && !has_fullnat) || half_open_full(k) ||
	    is_sample_due(d, k))
		return ADMITTED;
	if (pick.tournament == BUSY_SERVICE)
		keep_busy(d, READ(k->now));

	p.event = EVENT_SYN;
	p.in = in;
	state = first_state(&p, d, d->port ? 0 : STATE_FLAG_OWN_PORT, k);
	MERGE(state);
	l = usable_lane(ctx, f, as_established(state, d, k), slot, k);
	index = l ? claim(home_of(hash)) : 0;
	c = index ? conn_at(index) : NULL;
	if (!c || !l)
		return ADMITTED;

	state |= READ(c->state) & STATE_GENERATION_BITS;
	fill_tuple(c, &p);
	c->dest = slot;
	c->seen = READ(k->now);

	if (STATE_FORWARD(state) == FORWARD_MASQ || is_fullnat(state))
		c->hop = client_hop(ctx, &p);

	if (is_fullnat(state) && !bind_next_port(index, state, locals)) {
		unclaim(c, index, state);
		return ADMITTED;
	}

	if (!insert_alone(hash, c, index, state))
		return ADMITTED;

	count_picked(pick, d);
	if (unlikely(READ(d->flags) & DEST_PROBED))
		follow_syn(slot, index, pick.tournament == BUSY_SERVICE);

	count_new(slot);
	return send_by_lane(ctx, f, l, c, index, state, slot, k);
}

/* admitted leaves a SYN to the full path, with its service, and with its server or NO_SERVER. */
static __always_inline int admitted(const struct service *service, const struct service_key *key, __u32 slot)
{
	struct scratch *s = scratch();

	if (!s)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	s->service = *service;
	s->key = *key;
	s->slot = slot;
	return ADMITTED;
}

static __always_inline int open_as(struct context *ctx, struct plain f)
{
	struct control *k = control();
	struct service *service;
	struct service_key key = {};
	struct pick pick;
	__u64 hash;
	int result;
	__u32 in;

	if (!k || !shows_headers(ctx, f))
		return FULL_PATH;

	hash = plain_hash(f, SOURCE);
	service = plain_service(f, &key, k);
	in = arrival_interface(ctx, k);
	if (!service || may_be_known(f, hash) || !admits(ctx, f, &key, in, k))
		return FULL_PATH;

	pick = quick_pick(f, service, hash, k);
	MERGE(pick.slot);
	MERGE(pick.tournament);
	result = pick.slot ? quick_connect(ctx, f, &key, hash, pick, READ(service->locals), in, k) : ADMITTED;
	return likely(result != ADMITTED) ? result : admitted(service, &key, pick.slot);
}

/* quick_open takes a plain SYN, whose set and home the entry program has begun to fetch. */
static __always_inline int quick_open(struct context *ctx)
{
	void *data = (void *)(long)ctx->data;

	if (is_v4_frame(ctx))
		return open_as(ctx, (struct plain){ data, FAMILY_V4, IPPROTO_TCP });
	return open_as(ctx, (struct plain){ data, FAMILY_V6, IPPROTO_TCP });
}
