/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The addresses of the servers whose replies we translate. A later fragment has no ports, so only its source shows
 * that it may be such a reply. A server gets its entry when a request looks up its next hop, which precedes any
 * reply. */
#pragma once

#include "fullnat/binding.h"

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 4096);
	__type(key, union addr);
	__type(value, __u8); /* unused */
} nat_servers SEC(".maps"); /* programs */

static __always_inline bool is_nat_server(const union addr *a)
{
	return bpf_map_lookup_elem(&nat_servers, a);
}

static __always_inline void note_nat_server(const struct dest *d)
{
	__u8 unused = 0;

	if (sees_replies(d->forwarding) && !is_nat_server(&d->addr))
		bpf_map_update_elem(&nat_servers, &d->addr, &unused, BPF_ANY);
}
