/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The values of the connection table. */
#pragma once

#include "packet/addr.h"

/* One connection, in one cache line.
 *
 * While an entry is NEW or LIVE, its state word changes only by compare-and-swap, and only the winner of the swap
 * updates the server's counters. Its life cycle:
 *
 *   FREE --alloc--> NEW --confirm--> LIVE --expire--> DEAD --sweep--> RESTING --sweep--> FREE
 *                    \--a rival was first--------------^
 *
 * An entry rests for RESTING_TIME before reuse, so that a program that has just read its index does not find a
 * different connection there, even if it was preempted. Only an evicted entry goes from LIVE straight to FREE: see
 * evict. */
struct conn {
	union addr client;
	union addr vaddr;
	__be16 cport;
	__be16 vport;
	__u8 protocol;
	__u8 family;
	__u16 hop_age; /* clock >> 6 when hop was looked up */
	__u64 state;   /* see STATE_* */
	__u32 seen;    /* time of the last packet, ms; for a RESTING entry, when it began to rest */
	__u32 dest;    /* the server's slot; on an inherited free list, the next entry */
	__u64 hop;     /* next hop to the client for NAT replies, as in struct hop. In a template: the number of its
			* connections (low 32 bits) and of the active ones (high) */
};
#define CONTROLLED_ONE 1ull
#define CONTROLLED_ACTIVE (1ull << 32)
#define CONTROLLED(word) ((__u32)(word))

/* The persistence template that a connection belongs to: its index, and its generation at that time. */
struct controller {
	__u32 index;
	__u32 generation;
};

/* Numbers as in IP_VS_TCP_S_* (linux/ip_vs.h); the sync protocol carries them. */
enum tcp_state {
	TCP_NONE,
	TCP_ESTABLISHED,
	TCP_SYN_SENT,
	TCP_SYN_RECV,
	TCP_FIN_WAIT,
	TCP_TIME_WAIT,
	TCP_CLOSE,
	TCP_CLOSE_WAIT,
	TCP_LAST_ACK,
	TCP_LISTEN,
	TCP_SYNACK,
};

/* ip_vs's states for SCTP, with numbers of our own. They match TCP's where code that sees only a state word must treat
 * both alike: established, half-open and closed. */
enum sctp_state {
	SCTP_NONE = TCP_NONE,
	SCTP_ESTABLISHED = TCP_ESTABLISHED,
	SCTP_COOKIE_REPLIED = 2,
	SCTP_INIT1 = TCP_SYN_RECV,
	SCTP_CLOSED = TCP_CLOSE,
	SCTP_COOKIE_WAIT,
	SCTP_COOKIE,
	SCTP_COOKIE_ECHOED,
	SCTP_INIT = TCP_SYNACK,
	SCTP_COOKIE_SENT,
	SCTP_SHUTDOWN_SENT,
	SCTP_SHUTDOWN_RECEIVED,
	SCTP_SHUTDOWN_ACK_SENT,
	SCTP_REJECTED,
};

/* State word: state (4 bits), flags (12), timeout in seconds (24), generation (21), flags (3). A template's state
 * only records whether one of its connections was ever established. */
#define STATE_MASK 0xfull
#define STATE_ASSURED 1ull
#define STATE_FLAG_OWN_PORT (1ull << 4)   /* the server uses the port that the client connected to */
#define STATE_FLAG_CONTROLLED (1ull << 5) /* it belongs to a template: see controllers */
#define STATE_FLAG_LOCAL (1ull << 6)      /* the client is this host */
#define STATE_FLAG_RESET (1ull << 7)      /* to be ended: its next packet is answered with RST */
#define STATE_FLAG_INACTIVE (1ull << 8)
#define STATE_FLAG_NOOUTPUT (1ull << 9) /* replies are not seen: DR, TUN */
#define STATE_FLAG_HELD STATE_FLAG_NOOUTPUT /* NAT: a refusal was held back (observe/suspect.h); the next reply clears it */
#define STATE_FORWARD_SHIFT 10 /* FORWARD_*: the server's when the connection began */
#define STATE_FORWARD(word) (((word) >> STATE_FORWARD_SHIFT) & 3)
#define STATE_LIFE_SHIFT 12
#define STATE_LIFE(word) (((word) >> STATE_LIFE_SHIFT) & 7)
#define STATE_FLAG_ADOPTED (1ull << 15) /* synced from a peer, and no packet has come since: see conn/adopt.h */
#define STATE_TIMEOUT_SHIFT 16
#define STATE_TIMEOUT(word) (((word) >> STATE_TIMEOUT_SHIFT) & 0xffffff)
#define STATE_GENERATION_SHIFT 40
#define STATE_GENERATION_BITS (0x1fffffull << STATE_GENERATION_SHIFT)
#define STATE_GENERATION(word) (((word) & STATE_GENERATION_BITS) >> STATE_GENERATION_SHIFT)
#define STATE_FLAG_SPLICED (1ull << 61)    /* it has a row in splices: see splice/splice_state.h */
#define STATE_FLAG_PINNED (1ull << 62)     /* closed, but a program is using it: see pin */
#define STATE_FLAG_SAMPLED STATE_FLAG_PINNED /* not closed, and it has a row in samples: see observe/sample.h */
#define STATE_FLAG_SUPERSEDED (1ull << 63) /* NAT: a newer connection gets the server's replies */
#define STATE_HIGH_FLAGS (7ull << 61)      /* the short path for changes leaves entries with these bits alone */

/* How the two sides of a splice differ. */
#define ADJUST_PROXIED 0x1 /* the director has answered the client's SYN */
#define ADJUST_STAMPS 0x2  /* the client uses timestamps */
struct adjustment {
	__u32 seq;    /* added to the server's sequence numbers */
	__u32 stamp;  /* added to its timestamps; until it has answered, our own timestamp */
	__u32 cookie; /* the sequence number of our SYN-ACK */
	__u32 isn;    /* that of the client's SYN */
	__u16 mss;    /* the server's; 0: not known */
	__u16 window; /* the client's, for the ACKs that we send in its name */
	__s8 client_shift; /* of the client's windows, to the left */
	__s8 server_shift;
	__u8 header; /* bytes of the PROXY header; 0: none */
	__u8 flags;  /* ADJUST_* */
};

/* A connection from a peer director, as Go passes it to adopt_batch. */
struct adopted {
	union addr client;
	union addr vaddr;
	union addr server;
	__be16 cport;
	__be16 vport;
	__u8 protocol;
	__u8 family;   /* includes FAMILY_TEMPLATE for a template */
	__u8 copy;     /* 1: the peer only repeats what it has heard, or has sent before */
	__u8 pad;
	__u32 slot;    /* of the server */
	__u32 timeout; /* seconds, from now on */
	__u64 state;   /* part of a state word: the state, STATE_FLAG_OWN_PORT and STATE_FLAG_INACTIVE */
	union addr local; /* FULLNAT: its binding */
	__be16 lport;     /* 0: it is not FULLNAT */
	__u16 pad2[3];
	struct adjustment adjust; /* with STATE_FLAG_SPLICED in state */
};

enum life {
	LIFE_FREE,
	LIFE_NEW,
	LIFE_LIVE,
	LIFE_DEAD,
	LIFE_RESTING,
};

/* A bucket: one cache line of slots. A slot is one word: signature << 32 | reverse << 31 | index. */
#define BUCKET_SLOTS 8
#define SLOT_REVERSE 0x80000000u
#define SLOT_INDEX(word) ((__u32)(word) & 0x7fffffffu)
struct bucket {
	__u64 slot[BUCKET_SLOTS];
};

/* What a set knows about one of its entries: see table/set.h. */
enum tag {
	TAG_FREE,
	TAG_INHERITED, /* an older version's entry, free or not: see table/inherit.h */
	TAG_TAKEN,     /* it is being filled, or has ended */
	TAG_SPILLED,   /* indexed by the buckets, and counted as a spill in its client's set */
	TAG_CLIENT,    /* this and all higher values: a hash of its client */
};

/* The state of eviction, and of the takeover of an older version's table. */
struct room {
	__u64 evicted;   /* closed connections that older versions evicted for new ones; see struct batches */
	__u32 barren;    /* clock, ms, when a search last found nothing to evict */
	__u32 inherited; /* entries with TAG_INHERITED */
	__u32 unsettled; /* how many sets, from the first, still count one spill for those entries */
	__u32 pad[3];
};

/* How full the table is. Only an inherited table has a free list (head, fresh). */
struct pool {
	__u64 head;  /* pops << 32 | index of the first free entry */
	__u32 fresh; /* entries after this one were never used */
	__u32 half_open; /* connections that have seen only a SYN; may be slightly negative after an upgrade */
	__u64 live;  /* entries that are not FREE */
};
