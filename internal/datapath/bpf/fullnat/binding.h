/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A FULLNAT connection's binding: the local address and port from which its server sees it come
 * (docs/design/translation.md#fullnat).
 *
 * A reply does not name the client, so it can't find the entry's home. The connection has a slot in the buckets for
 * the reply's tuple instead, and holding that slot is holding the port. */
#pragma once

#include "table/bucket.h"

/* Set before loading: 0 until the maps below have their full size. The verifier then removes the code for FULLNAT. */
const volatile __u32 has_fullnat = 1;

struct binding {
	union addr addr;
	__be16 port;
	__u16 pad[3];
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* grows to the size of conns */
	__type(key, __u32);
	__type(value, struct binding);
} bindings SEC(".maps"); /* programs; written before the entry is in use */

static __always_inline struct binding *binding_at(__u32 index)
{
	return bpf_map_lookup_elem(&bindings, &index);
}

static __always_inline bool is_fullnat(__u64 state)
{
	return has_fullnat && STATE_FORWARD(state) == (FORWARD_FULLNAT & 3);
}

/* forwarding_to returns the method of a new connection. A server on this host needs no local address: it gets NAT. */
static __always_inline __u32 forwarding_to(const struct dest *d)
{
	if (has_fullnat && d->forwarding == FORWARD_FULLNAT && d->flags & DEST_LOCAL && d->rip_family == d->family)
		return FORWARD_MASQ;
	return d->forwarding;
}

/* sees_replies reports whether a method's replies come back through the director. */
static __always_inline bool sees_replies(__u32 forwarding)
{
	return forwarding == FORWARD_MASQ || (has_fullnat && forwarding == FORWARD_FULLNAT);
}

/* is_bound_reply reports whether the packet is a server's reply to a FULLNAT connection. */
static __always_inline bool is_bound_reply(const struct conn *c, __u32 index, __u64 state, const struct packet *p)
{
	struct binding *b = binding_at(index);
	struct dest *d = dest_at(c->dest);

	if (c->family & FAMILY_TEMPLATE)
		return false; /* it has the method, but no binding */
	return b && d && b->port == p->dport && server_port(c, d, state) == p->sport && c->protocol == p->protocol &&
	       d->rip_family == p->family && same_addr(&b->addr, &p->destination) && same_addr(&d->addr, &p->source);
}

/* hash_binding returns the hash of the tuple of a FULLNAT connection's replies. */
static __always_inline __u64 hash_binding(const struct conn *c, __u32 index, const struct dest *d, __u64 state)
{
	struct binding *b = binding_at(index);

	if (!b)
		return 0;
	return hash_tuple(&d->addr, &b->addr, server_port(c, d, state) | (__u32)b->port << 16,
			  c->protocol | d->rip_family << 8);
}
