/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* One entry of the connection table: its key, and the stages of its life. */
#pragma once

#include "maps/maps.h"
#include "packet/packet.h"

static __always_inline __u64 mix(__u64 hash, __u64 value)
{
	hash = (hash ^ value) * 0x9e3779b97f4a7c15ull;
	return hash ^ (hash >> 32);
}

static __always_inline struct conn *conn_at(__u32 index)
{
	return bpf_map_lookup_elem(&conns, &index);
}

static __always_inline struct dest *dest_at(__u32 slot)
{
	return bpf_map_lookup_elem(&dests, &slot);
}

static __always_inline struct pool *the_pool(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&pool, &zero);
}

/* server_port returns the connection's port on the real server. */
static __always_inline __be16 server_port(const struct conn *c, const struct dest *d, __u64 state)
{
	return state & STATE_FLAG_OWN_PORT ? c->vport : d->port;
}

static __always_inline bool same_addr(const union addr *a, const union addr *b)
{
	return a->half[0] == b->half[0] && a->half[1] == b->half[1];
}

static __always_inline bool is_forward(const struct conn *c, const struct packet *p)
{
	return PORTS(c, cport) == PORTS(p, sport) && KIND(c) == KIND(p) &&
	       same_addr(&c->client, &p->source) && same_addr(&c->vaddr, &p->destination);
}

static __always_inline bool is_reverse(const struct conn *c, const struct packet *p)
{
	struct dest *d;

	if (c->cport != p->dport || KIND(c) != KIND(p) || !same_addr(&c->client, &p->destination))
		return false;
	d = dest_at(c->dest);
	return d && server_port(c, d, READ(c->state)) == p->sport && same_addr(&d->addr, &p->source);
}

static __always_inline bool in_use(__u64 state)
{
	return STATE_LIFE(state) == LIFE_LIVE || STATE_LIFE(state) == LIFE_NEW;
}

static __always_inline __u64 with_life(__u64 state, enum life life)
{
	return (state & ~(7ull << STATE_LIFE_SHIFT)) | (__u64)life << STATE_LIFE_SHIFT;
}

/* with_state returns a state word after a packet, with its new state and timeout in seconds. */
static __always_inline __u64 with_state(__u64 word, __u8 state, __u32 timeout)
{
	word &= ~(STATE_MASK | STATE_FLAG_ADOPTED | STATE_FLAG_PINNED | 0xffffffull << STATE_TIMEOUT_SHIFT);
	return word | state | (__u64)(timeout & 0xffffff) << STATE_TIMEOUT_SHIFT;
}

static __always_inline bool expired(const struct conn *c, __u64 state, __u32 now)
{
	__s32 idle = now - READ(c->seen);

	return idle > 0 && (__u64)idle >= STATE_TIMEOUT(state) * 1000;
}

/* freed returns the state word of a FREE entry of the next generation. */
static __always_inline __u64 freed(__u64 state)
{
	return (state + (1ull << STATE_GENERATION_SHIFT)) & STATE_GENERATION_BITS;
}

/* has_replies reports whether the server's packets belong to the entry too. */
static __always_inline bool has_replies(const struct conn *c, __u64 state)
{
	return STATE_FORWARD(state) == FORWARD_MASQ && !(c->family & FAMILY_TEMPLATE);
}

static __always_inline bool is_spliced(__u64 state)
{
	return splicing && state & STATE_FLAG_SPLICED;
}

#define FTP_PORT 21

/* is_ftp_control reports whether STAGE_FTP must read the connection's packets. */
static __always_inline bool is_ftp_control(const struct conn *c, __u64 state)
{
	return unlikely(c->vport == bpf_htons(FTP_PORT)) && c->protocol == IPPROTO_TCP && STATE_FORWARD(state) == FORWARD_MASQ;
}

/* is_closed: FIN_WAIT, TIME_WAIT or CLOSE, or SCTP's CLOSED. UDP and templates never have these states. */
static __always_inline bool is_closed(__u64 state)
{
	return (state & STATE_MASK) - TCP_FIN_WAIT <= TCP_CLOSE - TCP_FIN_WAIT;
}

static __always_inline bool is_sampled(__u64 state)
{
	return unlikely(state & STATE_FLAG_SAMPLED) && !is_closed(state);
}

/* needs_full_path reports whether a connection is spliced or sampled. It is also true for a pinned one. */
static __always_inline bool needs_full_path(__u64 state)
{
	return unlikely(state & ((splicing ? STATE_FLAG_SPLICED : 0) | STATE_FLAG_SAMPLED));
}
