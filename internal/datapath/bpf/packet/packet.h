/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A packet as parsed, and what the stages hand to each other. */
#pragma once

#include <stddef.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/tcp.h>
#include <linux/udp.h>

#include "hook/hook.h"
#include "maps/order.h"
#include "maps/types.h"

/* Neighbouring fields, read as one: a pair of ports, or protocol and family. */
typedef __u32 __attribute__((may_alias)) pair32;
typedef __u16 __attribute__((may_alias)) pair16;
#define PORTS(x, first) (*(const pair32 *)&(x)->first)
#define KIND(x) (*(const pair16 *)&(x)->protocol)

#define likely(x) __builtin_expect(!!(x), 1)
#define unlikely(x) __builtin_expect(!!(x), 0)

/* MERGE hides x's value from the compiler, so the code that follows is compiled and verified once, not for each
 * path. */
#define MERGE(x) asm volatile("" : "+r"(x))

/* IF_NEGATIVE is all ones if x < 0, and 0 otherwise. The barriers keep the compiler from making it a branch. */
#define IF_NEGATIVE(x)                          \
	({                                      \
		__s64 sign = (x);               \
		asm volatile("" : "+r"(sign)); \
		sign >>= 63;                    \
		asm volatile("" : "+r"(sign)); \
		sign;                           \
	})

#define IP_MORE_FRAGMENTS 0x2000
#define IP_OFFSET 0x1fff

/* The first index of a transition table. */
enum direction {
	FROM_CLIENT,        /* replies are seen too */
	FROM_SERVER,
	FROM_CLIENT_ONLY,   /* replies bypass us: a FIN of the client is all there will be */
	DIRECTIONS,
};

/* Rows of a TCP transition table. */
enum tcp_event { EVENT_SYN, EVENT_FIN, EVENT_ACK, EVENT_RST, EVENT_NONE };

#define PACKET_SYN 0x1            /* the SYN bit, whatever else is set; or SCTP's INIT */
#define PACKET_RST 0x2            /* or SCTP's ABORT */
#define PACKET_FIRST_FRAGMENT 0x4 /* more follow: its connection is remembered for them */
#define PACKET_FRAGMENT_HEADER 0x8 /* IPv6: a fragment header before TCP or UDP */
#define PACKET_REUSES 0x10        /* a SYN that reuses the tuple of a finished connection still in the table */
#define PACKET_QUOTED 0x20        /* the reversed tuple that an ICMP error quoted: schedule_icmp */
#define PACKET_OPENS 0x40         /* a SYN without ACK: it seldom has a connection */
#define PACKET_UNSEARCHED 0x80    /* new_conn has yet to look for its connection */
#define SPLICE_OPENS 0x1  /* its new connection is a splice: see splice/splice_state.h */
#define SPLICE_COOKIE 0x2 /* an ACK with a valid cookie, which is scheduled as a SYN */
#define SPLICE_EDITED 0x4 /* its TCP header was changed */
#define SPLICE_LENT 0x8   /* a clone whose contents don't matter: see splice/overdue.h */
#define SPLICE_FTP_READ 0x10 /* STAGE_FTP has read it */
#define JUMBO_HEADER 8    /* bytes (RFC 2675, Section 2) */
#define FRAGMENT_HEADER 8 /* bytes (RFC 8200, Section 4.5) */
#define MAX_HEADERS 2048  /* a transport's header begins before this offset of the frame; a power of two */

/* A parsed packet: its flow's tuple, and what forwarding needs to know about it. */
struct packet {
	union addr source;
	union addr destination;
	__be16 sport;
	__be16 dport;
	__u8 protocol;
	__u8 family;
	__u8 event; /* enum tcp_event; for SCTP, see EVENT_CHUNK */
	__u8 flags; /* PACKET_* */
	__u16 transport; /* offset of the TCP, UDP or SCTP header in the frame */
	__u8 hops;       /* TTL or hop limit */
	__u8 splice;     /* SPLICE_* */
	__u32 length;    /* bytes of the IP packet, header included: what ip_vs counts */
	__u32 in;        /* interface that it came in by; lo for a client on this host */
	__u32 mark;      /* its firewall mark, computed only without a connection; 0: none */
	__u64 hash;
	__u64 mac;       /* the frame's destination, low 48 bits as on the wire */
};

/* is_transport reports whether connections can have this protocol. */
static __always_inline bool is_transport(__u8 protocol)
{
	return protocol == IPPROTO_TCP || protocol == IPPROTO_UDP || protocol == IPPROTO_SCTP;
}

/* fixed_header returns the bytes of an IP header without options. */
static __always_inline __u32 fixed_header(__u8 family)
{
	return family == FAMILY_V4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr);
}

/* options_length returns the bytes of IP options, or of extension headers other than the fragment header. */
static __always_inline __u32 options_length(const struct packet *p)
{
	__u32 fragment = p->flags & PACKET_FRAGMENT_HEADER ? FRAGMENT_HEADER : 0;

	return p->transport - ETH_HLEN - fixed_header(p->family) - fragment;
}

/* frame_at returns a pointer to a header's offset, which the mask bounds for the verifier. Compare it with
 * data_end. */
static __always_inline void *frame_at(struct context *ctx, __u32 offset)
{
	void *header = (void *)(long)ctx->data + (offset & (MAX_HEADERS - 1));

	if (!__builtin_constant_p(offset))
		MERGE(header); /* or the compiler may add the offset once more, after the comparison */
	return header;
}

/* What read_chain finds behind a fixed IP header. Offsets count from the frame's start. */
struct chain {
	__u32 transport;       /* offset of the protocol's header, or of a later fragment's data */
	__u32 id;              /* of a fragment's datagram */
	__u16 at;              /* IPv4: offset of the next option to read */
	__u16 fragment_header; /* IPv6: its offset; 0: none */
	__u8 protocol;
	bool is_fragment;
	bool is_later; /* a fragment, but not the first */
	bool is_source_routed;
};

enum answer {
	ANSWER_UNREACHABLE,
	ANSWER_TIME_EXCEEDED,
	ANSWER_TOO_BIG,
	ANSWER_RELAYED, /* an error that came about a tunnel's packet: of scratch's type and code */
};

struct scratch {
	struct packet packet;
	struct service service;
	struct service_key key; /* the service's */
	union addr vip; /* the source of an answer */
	__u64 state;    /* the state word that a new entry was filled with */
	__u64 lookup[13]; /* a struct lookup (forward/question.h) */
	struct chain quote; /* of the packet that an ICMP error quotes */
	__u32 slot; /* the server that the scheduler chose */
	struct controller controller; /* the template that a new connection is to belong to; index 0: none */
	__u32 answer;
	__u32 mtu;
	__u32 fragment; /* identification of the datagram that a fragment belongs to */
	__u32 outcome; /* of a packet that goes into a tunnel */
	__u32 detoured; /* clock, ms, when this CPU last sent a GSO packet through lo: tunnel/segments.h */
	__u32 finished; /* the result of finish, for STAGE_RECORD */
	__u8 type;     /* of ANSWER_RELAYED */
	__u8 code;
};
