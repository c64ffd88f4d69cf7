/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The path MTU to tunnelled servers, learned from ICMP (RFC 1191, RFC 8201). Every server that we tunnel to has an
 * entry, with or without an MTU. Errors about any other server, or about another director's tunnel, are ignored. */
#pragma once

#include "table/table.h"

#define PATH_TIME 600000 /* ms: as the kernel's net.ipv4.route.mtu_expires */
#define PATH_REFRESH 200	 /* ms between two reads of the entry */
#define PATH_MIN_MTU4 552	 /* as the kernel's net.ipv4.route.min_pmtu */
#define PATH_MIN_MTU6 1280 /* RFC 8200, Section 5 */

/* refresh_path updates a server's cached path MTU, and records that packets are tunnelled to it. */
static __noinline void refresh_path(struct dest *d, __u32 now)
{
	struct path none = { .source = d->source, .noted = now };
	struct path *path = bpf_map_lookup_elem(&paths, &d->addr);
	__u32 mtu = 0;

	if (path && !same_addr(&path->source, &none.source))
		path->source = none.source;

	if (!path)
		bpf_map_update_elem(&paths, &d->addr, &none, BPF_NOEXIST);
	else if (READ(path->mtu) && now - READ(path->noted) < PATH_TIME)
		mtu = READ(path->mtu);
	else if (READ(path->mtu))
		WRITE(path->mtu, 0);

	if (READ(d->path_mtu) != mtu)
		WRITE(d->path_mtu, mtu);

	WRITE(d->path_looked, now ?: 1);
}

static __always_inline bool is_path_due(const struct dest *d, __u32 now)
{
	__u32 looked = READ(d->path_looked);

	return !looked || now - looked >= PATH_REFRESH;
}

/* path_mtu returns the path MTU to a server as learned from ICMP, or 0. */
static __always_inline __u32 path_mtu(struct dest *d, __u32 now)
{
	if (is_path_due(d, now))
		refresh_path(d, now);
	return READ(d->path_mtu);
}

/* note_path_mtu stores the MTU from an ICMP error, unless a smaller one is already known. */
static __always_inline void note_path_mtu(struct path *path, __u8 family, __u32 mtu, __u32 now)
{
	__u32 least = family == FAMILY_V4 ? PATH_MIN_MTU4 : PATH_MIN_MTU6;
	__u32 known = READ(path->mtu);

	if (mtu < least)
		mtu = least;
	if (known && known < mtu && now - READ(path->noted) < PATH_TIME)
		return;
	WRITE(path->mtu, mtu);
	WRITE(path->noted, now);
}
