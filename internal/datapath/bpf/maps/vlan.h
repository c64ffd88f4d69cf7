/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The VLANs whose tags XDP reads and writes: see hook/trunk.h. */
#pragma once

#include "maps/maps.h"

#define ROW_ENTRANCES 8
#define PORT_STRIDE 521 /* spreads the ports that carry the same VLANs over the rows */
_Static_assert(MAX_INGRESS == 1 << VLAN_ID_BITS, "an entrance has no room for its interface");

/* The VLANs whose frames XDP takes, each once for every port of its trunk. A word is 0, or the port's index * MAX_INGRESS +
 * the VLAN's interface index. A port has at most one word in a row, so row and port imply the VLAN's ID. */
struct entrances {
	__u32 words[ROW_ENTRANCES];
};

/* An array, because the kernel inlines its lookups. A hash map would cost each frame several calls. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1 << VLAN_ID_BITS);
	__type(key, __u32); /* see vlan_entrance */
	__type(value, struct entrances);
} vlan_entrances SEC(".maps"); /* Go */

/* How XDP sends by a VLAN. It is one word, so a packet never sees half of a change. */
union vlan_exit {
	__u32 word; /* 0: TC sends by this interface */
	struct {
		__u16 trunk; /* its row of devices */
		__be16 tci;  /* priority and ID */
	};
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, MAX_INGRESS);
	__type(key, __u32);   /* interface index */
	__type(value, __u64); /* the lower half: union vlan_exit */
} vlan_exits SEC(".maps"); /* Go */

/* The interface index of the VLAN whose frame this CPU has at XDP; 0: the frame had no tag. */
struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} current_vlans SEC(".maps"); /* programs */

/* vlan_entrance returns the interface index of the VLAN that a tag names on a port, or 0 if XDP does not take its frames. */
static __always_inline __u32 vlan_entrance(__u32 port, __u16 tci)
{
	__u32 number = (port * PORT_STRIDE + tci) & VLAN_ID;
	struct entrances *row = bpf_map_lookup_elem(&vlan_entrances, &number);

	for (int i = 0; row && i < ROW_ENTRANCES; i++) {
		__u32 word = READ(row->words[i]);

		if (word / MAX_INGRESS == port)
			return word % MAX_INGRESS;
	}

	return 0;
}

static __always_inline union vlan_exit vlan_exit(__u32 ifindex)
{
	__u64 *word = bpf_map_lookup_elem(&vlan_exits, &ifindex);

	return (union vlan_exit){ word ? READ(*word) : 0 };
}

static __always_inline __u32 *current_vlan(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&current_vlans, &zero);
}

/* removed_vlan returns the interface index of the VLAN whose tag XDP has taken off the frame, or 0. */
static __always_inline __u32 removed_vlan(const struct control *k)
{
	__u32 *vlan;

	if (AT_TC || !k || likely(!(READ(k->uses) & USES_TRUNKS)))
		return 0;

	vlan = current_vlan();
	return vlan ? *vlan : 0;
}
