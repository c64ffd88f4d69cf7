/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The values that programs and Go share through maps. bpf2go makes the Go types from these. */
#pragma once

#include "maps/access_rule.h"
#include "packet/addr.h"
#include "maps/conn.h"
#include "maps/control.h"
#include "maps/note.h"

/* A firewall-mark service has no protocol and no port. As in ip_vs, its mark takes the place of the address: the
 * first four bytes for IPv6, the last four for IPv4. */
struct service_key {
	union addr addr;
	__be16 port;
	__u8 protocol;
	__u8 family;
	__u32 epoch; /* only keys with control.epoch are active */
};

struct stats {
	__u64 conns;
	__u64 in_packets;
	__u64 out_packets;
	__u64 in_bytes;
	__u64 out_bytes;
};

enum scheduler {
	SCHED_RR,
	SCHED_WRR,
	SCHED_LC,
	SCHED_WLC,
	SCHED_SED,
	SCHED_NQ,
	SCHED_SH,
	SCHED_DH,
	SCHED_MH,
	SCHED_FO,
	SCHED_OVF,
	SCHED_LBLC,
	SCHED_LBLCR,
	SCHED_TWOS,
};

/* Values of IP_VS_SVC_F_* in linux/ip_vs.h. */
#define SERVICE_PERSISTENT 0x1
#define SERVICE_ONE_PACKET 0x4
#define SERVICE_HASH_FALLBACK 0x8 /* sh-fallback, mh-fallback */
#define SERVICE_HASH_PORT 0x10    /* sh-port, mh-port */
#define SERVICE_WAITS 0x10000     /* ours: without a server, a new connection is dropped and not refused */
#define SERVICE_SYN_PROXY 0x20000 /* ours: splice/syn_proxy.h */
#define SERVICE_PROXY_PROTOCOL 0x40000 /* ours: splice/proxy_header.h */
#define SERVICE_QUICK_PROBE 0x80000    /* ours: observe/suspect.h */
#define SERVICE_ECMP 0x100000          /* ours: conn/ecmp.h */

struct service {
	__u32 id;    /* row of dirty_groups; 0 is reserved */
	__u32 block; /* first chunk of the list of servers in blocks */
	__u32 flags; /* SERVICE_* */
	__u8 scheduler;
	__u8 pad[3];
	__u32 created; /* order of creation, for listings */
	__u32 persistence; /* seconds of -p */
	/* A service's counters are the sum of its servers' plus this offset: the counts of deleted servers, minus what
	 * servers had counted before they joined or before -Z. It is here so that one write changes it together with the
	 * list. */
	struct stats carried;
	union addr mask; /* persistence treats clients that are equal under this mask as one */
	__u32 timeouts;  /* row of timeout_sets; 0: those of control */
	__u32 locals;    /* row of local_sets; 0: no local addresses */
	__u32 pad2[6];
};

/* A block is one version of a service's server list: a head, the servers (newest first), and the scheduler's lookup
 * tables. Go builds it separately and activates it with one update of the service. The programs write only cursor,
 * slack and minima. */
#define CHUNK_WORDS 8
struct chunk {
	__u64 word[CHUNK_WORDS];
};

struct block_head {
	__u64 cursor; /* rr, wrr: current weight << 32 | 1 + index of the last pick;
		       * lblc, lblcr: the constant ID of this service's cache entries */
	__u32 servers;
	__u32 chunks;     /* of the whole block, head included */
	__u32 step;       /* wrr: greatest common divisor of the weights; rr: 1; schedule/least.h: servers in a group */
	__u32 max_weight; /* wrr: the largest weight - (step - 1); others: 1; 0: all weights are 0 */
	__u32 table;      /* first chunk behind the list, counted from the head: sh, dh, mh: buckets;
			   * twos: sums of weights; others: the rounds of schedule/least.h */
	/* lc, wlc, sed, nq, fo, ovf, lblc, lblcr: what a server's connections cost */
	__u32 active_cost;
	__u32 inactive_cost;
	__u32 base_cost;
	__u32 rule; /* RULE_* */
	__u32 none_cost;  /* always 1: the cost of the "none" candidate */
	__u64 none; /* always 0: the element of the "none" candidate */
	__u64 slack; /* lblc, lblcr: bits of the groups with a server that has less than half of its
		      * weight in active connections */
};

#define RULE_IDLE_FIRST 0x1 /* nq: a server without active connections costs nothing */
#define RULE_OVERFLOW 0x2   /* ovf: one with more of them than its weight takes none */
#define RULE_SLACK 0x4      /* lblc, lblcr: slack is kept */
#define RULE_LIMITS 0x8     /* any: there are servers with thresholds */
#define RULE_BYPASSED 0x10  /* with the SYN proxy: a server's replies bypass it, so it is off */
#define RULE_BINDS 0x80     /* with SERVICE_ECMP: a server uses FULLNAT */

/* An element of a list or bucket: weight << 32 | destination slot. For rr and lc, which do not look
 * at weights, any weight but 0 is written as 1. */
#define ELEMENT_SLOT(e) ((__u32)(e))
#define ELEMENT_WEIGHT(e) ((__u32)((e) >> 32))

#define MAX_SERVERS 8192 /* of one service */

/* The schedulers that compare costs keep the best server of each group of the list. A change of a server's
 * connections marks its group dirty (see dirty_groups), and the scheduler rescans only the dirty groups. */
#define GROUPS 64 /* as many as a word has bits */
#define GROUP_SERVERS (MAX_SERVERS / GROUPS) /* at most */
struct minimum {
	__u64 cost;
	__u64 element; /* as in the list */
};
#define CHUNK_MINIMA 4
struct minima {
	struct minimum of[CHUNK_MINIMA];
};
#define HASH_BUCKETS 256 /* of sh and dh */

/* mh: each bucket has 16 bits, the index of a server in the list. */
#define MAGLEV_BUCKETS 4093
#define MAGLEV_WORD 4 /* buckets in a word */
#define MAGLEV_NONE 0xffff

#define DEST_USED 0x1      /* the slot is taken, by a server or by the trash */
#define DEST_AVAILABLE 0x2 /* a server of a service; not set in the trash */
#define DEST_LOCAL 0x4     /* its address is one of this host's own */
#define DEST_TIMEOUTS 0x8  /* its service has timeouts of its own */
#define DEST_LOOPBACK 0x20 /* with DEST_LOCAL: the address is one of the loopback's */
#define DEST_DRAIN 0x10    /* a client whose last connection has ended is not kept by persistence */
#define DEST_PROBED 0x40   /* its service has SERVICE_QUICK_PROBE; it stays set in the trash */
#define DEST_FAILED 0x80   /* it has weight 0 because it is down */

/* Values of IP_VS_CONN_F_FWD_MASK in linux/ip_vs.h. */
#define FORWARD_MASQ 0
#define FORWARD_TUNNEL 2
#define FORWARD_ROUTE 3
#define FORWARD_STATELESS 4 /* ours: ROUTE without an entry */
#define FORWARD_FULLNAT 5   /* as in Alibaba's LVS; a state word has its low two bits */

/* Values of IP_VS_CONN_F_TUNNEL_TYPE_* and IP_VS_TUNNEL_ENCAP_FLAG_* in linux/ip_vs.h. */
#define TUNNEL_IPIP 0
#define TUNNEL_GUE 1
#define TUNNEL_GRE 2
#define TUNNEL_FLAG_CHECKSUM 1
#define TUNNEL_FLAG_REMOTE_CHECKSUM 2
#define TUNNEL_TYPE(word) ((word) & 0xff)
#define TUNNEL_FLAGS(word) ((word) >> 8 & 0xff)
#define TUNNEL_PORT(word) ((word) >> 16)

/* Where to send a frame: destination MAC in the low 48 bits as they lie on the wire, row of devices
 * in the high 16. One aligned word, so that no reader sees half of it. 0: not known. */
#define HOP_DEVICE(word) ((__u32)((word) >> 48))
#define MAC_BITS 0xffffffffffffull
#define HOP_MAC MAC_BITS
#define HOP_GUESS (1ull << 63) /* a client's hop taken from its last packet, not yet confirmed by a lookup */
#define MAX_DEVICES 8192 /* half for attached interfaces, and the rest for others that routes lead to */

struct hop {
	__u64 word;
	__u32 refresh; /* clock, ms, when the route is asked for again */
	__u16 mtu;     /* IP bytes; 0: not known */
	__u16 via;     /* whose MAC it is: the next hop's address, folded; 0: not known */
};

/* Staged values that a server takes on when its service gets a new list, so that a change to many servers takes
 * effect with one write. Only Go uses it. The programs see the values once Go has copied them into struct dest. */
struct dest_next {
	__u32 block; /* the service's new block; 0: nothing is staged */
	__u32 service;
	__u32 weight;
	__u32 last_weight;
	__u32 upper;
	__u32 lower;
	__u32 tunnel;
	__u8 forwarding;
	__u8 zero;  /* 1: reset its counters */
	__u8 flags; /* DEST_*, but the first two */
	__u8 pad;
};

/* A real server of one service. A deleted server that still has connections stays here, "in the trash", and is
 * restored if it is added again. Go writes everything but the hop and the path, field by field in mapped memory.
 * What every packet needs is in the first cache line. */
struct dest {
	union addr addr;
	struct hop hop; /* programs */
	__be16 port;
	__u8 forwarding;
	__u8 flags;
	__u8 family;
	__u8 protocol;
	__be16 vport;
	union addr vaddr; /* with vport and protocol: the service that it belongs to */
	__u32 service;    /* its number; 0 when the service is gone */
	__u32 weight;

	__u32 removed; /* seconds of the monotonic clock when it went to the trash */
	__u32 upper;
	__u32 lower;
	__u32 group;  /* of the service's list */
	__u32 last_weight; /* its last non-zero weight, which mh's table is built from */
	struct dest_next next;
	__u32 sampled; /* programs: clock, ms, when one of its connections was last sampled */
	__u32 busy;    /* programs: clock, ms, until which CPUs may use batches for it (schedule/batch.h); 0: they may not */
	__u32 pad;

	/* What a tunnel needs, in a cache line of its own. */
	union addr source; /* of the outer header, an alias, and FULLNAT's default: the director's address towards the server; 0: not known */
	__u32 tunnel;      /* TUNNEL_* | TUNNEL_FLAG_* << 8 | GUE's port << 16; written in one piece */
	__u32 path_mtu;    /* programs: the path MTU learned from ICMP, IP bytes; 0: none */
	__u32 path_looked; /* programs: clock, ms, when path_mtu was looked up; 0: never */
	__u8 rip_family;   /* the family of addr; differs from family only for a tunnel */
	__u8 ecmp;         /* 1: its service has SERVICE_ECMP; it stays set in the trash */
	__u8 pad2[2];
	__u32 timeouts;    /* row of timeout_sets, with DEST_TIMEOUTS */
	__u32 port_turn;   /* programs: counts its FULLNAT connections, to choose their ports */
	__u32 pad3[6];
};

/* ActiveConn and InActConn in one word, so that a change of state moves both at once. */
#define CONNS_ACTIVE 1ull
#define CONNS_INACTIVE (1ull << 32)
#define CONNS_OVERLOAD (1ull << 63) /* set at the upper threshold, cleared below the lower one */
#define ACTIVE_CONNS(word) ((__u32)(word))
#define INACTIVE_CONNS(word) ((__u32)((word) >> 32) & 0x7fffffff)
struct dest_conns {
	__u64 word; /* CONNS_OVERLOAD + (inactive << 32) + active; read it with conns_in */
};

#define DEVICE_TX 0x1             /* Go: XDP_TX reaches the wire (not so on veth) */
#define DEVICE_TAKES 0x4          /* Go: frames that XDP redirects to it are sent */
#define DEVICE_HAS_PORTS 0x8      /* Go: XDP runs on its ports, and sees their indexes */
#define DEVICE_TX_PAUSED 0x100    /* programs: see forward/pause.h */
#define DEVICE_TAKES_PAUSED 0x200 /* the same */

struct device {
	__u32 ifindex; /* 0: a free row */
	__u32 flags;
	__u64 mac;         /* low 48 bits, as on the wire */
	__be32 addr4;      /* unused; older programs read it until an upgrade ends */
	__u32 mtu;         /* IP bytes; 0: not known */
	union addr addr6;  /* the same */
};

/* The key of lblc's and lblcr's caches: the service's cursor (see block_head) and a destination address. A new
 * service or a changed scheduler gets a new cursor, and so starts with an empty cache. */
struct locality_key {
	__u64 cursor;
	union addr destination;
};

/* A cached server's "name": its slot in the low bits, and above them a hash of its address, to detect that the slot
 * was reused. 0: none. */
#define NAME_SLOT_BITS 20
#define NAME_SLOT(name) ((name) & ((1u << NAME_SLOT_BITS) - 1))

struct locality {
	__u32 server;
	__u32 used; /* clock, ms */
};

/* lblcr's set of servers for one destination, as a ring. The newest is at joined - 1. */
#define MAX_REPLICAS 1024 /* a further server takes the place of the oldest */
struct replicas {
	__u32 used;    /* clock, ms */
	__u32 changed; /* clock, ms */
	__u32 size;    /* servers in it, deleted ones too */
	__u32 joined;  /* how many have ever joined */
	__u32 server[MAX_REPLICAS];
};

/* The path MTU to a tunnelled server, learned from ICMP errors. The key is the server's address. */
struct path {
	union addr source; /* of the outer headers */
	__u32 mtu;   /* IP bytes; 0: not known */
	__u32 noted; /* clock, ms */
};

/* A server's rates per second, << RATE_SHIFT. */
#define RATE_SHIFT 10
struct rates {
	struct stats average;
	struct stats last; /* what was counted at stamp */
	__u32 stamp;       /* clock, ms; 0: never */
	__u32 pad;
};

/* A rule that marks packets: mark = (mark & ~mask) ^ value. Addresses are masked already. */
#define MAX_MARK_RULES 256
#define INTERFACE_NAME 16 /* IFNAMSIZ of linux/if.h */
struct mark_rule {
	union addr source;
	union addr source_mask;
	union addr destination;
	union addr destination_mask;
	__u16 sports[2]; /* first and last, host byte order */
	__u16 dports[2];
	__u32 ifindex;  /* 0: any */
	__u8 protocol;  /* 0: any */
	__u8 family;    /* 0: any */
	__u16 pad;
	__u32 value;
	__u32 mask;
	__u64 hits;     /* programs */
	__u8 interface[INTERFACE_NAME]; /* for listings */
	__u64 pad2;
};
