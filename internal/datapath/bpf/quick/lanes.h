/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A lane is one CPU's forwarding cache for one server, used by the short path: see open_lane.h. It also holds the
 * counters, so that a packet needs only one lookup. */
#pragma once

#include "maps/maps.h"

#define LEAST_LANES 512

/* The number of lanes - 1, set before loading. Servers with higher slots share the lanes, and are counted as on the
 * full path. */
const volatile __u32 lane_mask = LEAST_LANES - 1;

enum lane_way {
	LANE_ROUTE,
	LANE_MASQ,
	LANE_IPIP,
	LANE_STAGE, /* a tunnel that needs the stage */
	LANE_FULLNAT, /* the lane has no room to count it */
};

struct lane {
	/* These add to dest_stats and to outcomes, and are never reset. */
	__u64 packets[LANE_STAGE]; /* by way */
	__u64 bytes;

	/* The cached result below is valid for packets that match these. */
	__u64 key;     /* lane_key */
	__u64 arrival; /* lane_arrival */
	__u32 stamp;   /* lane_stamp */
	__u16 mtu;

	__u8 way;     /* enum lane_way */
	__u8 verdict; /* if out is 0 */
	__u32 out;    /* the interface to redirect to */
	__u32 macs[3];
	__be32 addr4; /* the server's, for NAT over IPv4 */
	__be16 port;
	__u16 pad;
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, LEAST_LANES); /* load: a power of two */
	__type(key, __u32);
	__type(value, struct lane);
} lanes SEC(".maps"); /* programs */

static __always_inline struct lane *lane_at(__u32 slot)
{
	__u32 row = slot & lane_mask;

	return bpf_map_lookup_elem(&lanes, &row);
}

/* Lanes that an older version opened during an upgrade lack this bit in their keys, and lack addr4 and port. */
#define LANE_HAS_SERVER (4 << NAME_SLOT_BITS)

/* lane_key combines the state word without its generation, the hook, the protocol and the server's slot. */
static __always_inline __u64 lane_key(__u64 state, __u8 protocol, __u32 slot)
{
	return state << (64 - STATE_GENERATION_SHIFT) | (AT_TC << 1 | (protocol == IPPROTO_UDP)) << NAME_SLOT_BITS |
	       LANE_HAS_SERVER | slot;
}

/* lane_arrival combines the frame's destination MAC and its interface. */
static __always_inline __u64 lane_arrival(struct context *ctx, const void *frame)
{
	return *(const __u64 *)frame << 16 ^ ingress_ifindex_of(ctx);
}

/* lane_stamp changes with each turn of the timer and with each transaction. */
static __always_inline __u32 lane_stamp(const struct control *k)
{
	return READ(k->now) + READ(k->changes);
}
