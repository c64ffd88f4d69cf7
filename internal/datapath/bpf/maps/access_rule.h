/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Access rules, and the tree that finds them, as Go writes them. admit/access.h applies them. */
#pragma once

#include "packet/addr.h"

#define MAX_ACCESS_RULES 131072 /* less one: 0 is no rule */
#define MAX_ACCESS_REASONS 4096
#define ACCESS_KEYS 8
#define ACCESS_LAYERS 7       /* 8 to this power exceeds the possible number of intervals */
#define ACCESS_QUICK_TRIES 8  /* rules that are tried before bpf_loop, whose call costs more, takes over */
#define ACCESS_TREE 0x80000000u
struct access_node {
	__u64 key[ACCESS_KEYS]; /* ascending; what is not used: all ones */
};

struct access_tree {
	__u32 first[ACCESS_LAYERS]; /* node of each layer */
	__u32 layers;
	__u32 leaves; /* the first node of the intervals' values */
	__u32 pad[7];
};

#define ACCESS_DENY 0x1
#define ACCESS_VIP 0x2 /* for one VIP */
struct access_rule {
	union addr prefix;
	union addr vip;
	__u64 hits;     /* programs */
	__u32 next;     /* the next that covers the same sources; 0: none */
	__u32 expires;  /* seconds of CLOCK_MONOTONIC; 0: never */
	__u32 ifindex;  /* 0: any */
	__u16 reason;   /* row of access_reasons */
	__be16 port;
	__u8 protocol;  /* 0: any, and any port */
	__u8 family;
	__u8 bits;
	__u8 flags;     /* ACCESS_* */
};

struct access_reason {
	__u8 text[64];
};
