/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Finding the service for a packet without a connection, in ip_vs's order: by firewall mark, by address and port,
 * the FTP service if the port may carry FTP data, and the service on port 0. */
#pragma once

#include "forward/forward.h"
#include "admit/mark.h"
#include "packet/parse.h"
#include "table/set.h"

#define FTP_DATA_PORT 20
#define FIRST_FREE_PORT 1024 /* the first unprivileged port */

/* service_at looks up the active service with a key. If it finds none and the epoch has changed meanwhile, it
 * retries, because the old epoch's services are being deleted. */
static __always_inline struct service *service_at(struct service_key *key, const struct control *k)
{
	struct service *service;
	__u32 missed;

	/* The lookup compares words of 8 bytes. A load that spans two stores waits for all earlier ones, prefetches too. */
	*(volatile __u64 *)&key->port = *(pair32 *)&key->port | (__u64)READ(k->epoch) << 32;
	barrier();
	service = bpf_map_lookup_elem(&services, key);
	if (service)
		return service;

	/* If the lookup has seen a deletion, then the read after it must see the new epoch. */
	missed = key->epoch;
	FENCE(missed);

	if (READ(k->epoch) == missed)
		return NULL;

	key->epoch = READ(k->epoch);
	return bpf_map_lookup_elem(&services, key);
}

/* mark_key makes the key of a mark's service. */
static __always_inline void mark_key(struct service_key *key, __u32 mark, __u8 family)
{
	key->addr.half[0] = 0;
	key->addr.half[1] = 0;
	if (family == FAMILY_V4)
		set_v4(&key->addr, bpf_htonl(mark));
	else
		key->addr.word[0] = bpf_htonl(mark);
	key->port = 0;
	key->protocol = 0;
	key->family = family;
}

/* may_be_ftp_data reports whether the TCP port may carry FTP data: port 20, or an unprivileged port for passive
 * mode. */
static __always_inline bool may_be_ftp_data(const struct packet *p)
{
	__u16 port = bpf_ntohs(p->dport);

	return p->protocol == IPPROTO_TCP && (port == FTP_DATA_PORT || port >= FIRST_FREE_PORT);
}

/* service_of_mark looks up a mark's service. */
static __always_inline struct service *service_of_mark(struct scratch *s, __u32 mark, const struct control *k)
{
	mark_key(&s->key, mark, s->packet.family);
	return service_at(&s->key, k);
}

/* find_service returns the service that a packet is for, and leaves its key in s->key. */
static __always_inline struct service *find_service(struct scratch *s, __u32 mark, __u32 uses)
{
	const struct packet *p = &s->packet;
	struct service_key *key = &s->key;
	struct control *k = control();
	struct service *service;

	if (!k)
		return NULL;

	service = mark ? service_of_mark(s, mark, k) : NULL;
	if (service)
		return service;

	key->addr = p->destination;
	*(pair32 *)&key->port = p->dport | (__u32)KIND(p) << 16; /* one store, because the hash loads it as one */

	if (p->flags & PACKET_OPENS)
		prefetch_home(source_hash(p));

	service = service_at(key, k);
	if (!service && uses & USES_FTP && may_be_ftp_data(p)) {
		key->port = bpf_htons(FTP_PORT);
		service = service_at(key, k);
	}

	if (!service && uses & USES_ANY_PORT) {
		key->port = 0;
		service = service_at(key, k);
	}

	return service;
}

static __always_inline struct service *service_of(struct context *ctx, struct scratch *s)
{
	struct control *k = control();
	__u32 uses, mark = 0;

	if (!k)
		return NULL;

	uses = READ(k->uses);
	if (uses & USES_HOST_MARKS && from_here(&s->packet))
		mark = socket_mark(ctx);
	if (uses & USES_MARKS)
		mark = mark_of(&s->packet, mark);

	s->packet.mark = mark;
	return find_service(s, mark, uses);
}
