/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The path MTU to NAT64's clients, learned from ICMPv6 (RFC 8201). No IPv6 router fragments, and a server that sends
 * without DF relies on that, so we do it. The key is the client's address, because its next try may use another
 * port. */
#pragma once

#include "tunnel/path.h"

struct client_path {
	__u32 mtu;
	__u32 noted; /* clock, ms */
};

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 4096);
	__type(key, union addr);
	__type(value, struct client_path);
} client_paths SEC(".maps"); /* programs */

static __always_inline void note_client_mtu(const union addr *client, __u32 mtu)
{
	struct client_path path = { .mtu = mtu < PATH_MIN_MTU6 ? PATH_MIN_MTU6 : mtu, .noted = now_ms() };

	bpf_map_update_elem(&client_paths, client, &path, BPF_ANY);
}

/* exceeds_client_mtu reports whether a router has recently refused IPv6 packets of this length to the client. */
static __always_inline bool exceeds_client_mtu(const union addr *client, __u32 length)
{
	struct client_path *path = bpf_map_lookup_elem(&client_paths, client);

	return path && length > READ(path->mtu) && now_ms() - READ(path->noted) < PATH_TIME;
}
