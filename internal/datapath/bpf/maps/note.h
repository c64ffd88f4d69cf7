/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The records of packets that the flight recorder and the watcher share with Go. observe/end.h writes them. */
#pragma once

#include "packet/addr.h"

/* The record of a packet's outcome. */
#define NOTES 8192
#define NOTE_REPLY 0x10000 /* in state: a server's packet */
struct note {
	union addr source;
	union addr destination;
	__be16 sport;
	__be16 dport;
	__u8 protocol;
	__u8 family;
	__u8 outcome; /* OUTCOMES: the packet as it arrived */
	__u8 event;   /* enum tcp_event */
	__u32 at;     /* clock, ms */
	__u32 ifindex;
	__u32 mark;
	__u32 server; /* slot; 0: no connection */
	__u32 state;  /* of the connection: the low 16 bits of its state word */
	__u32 pad;
};

struct recorder {
	__u64 written; /* notes written so far */
	__u64 skipped; /* notes dropped by the rate limit */
	__u32 held;    /* fragments ever held: the next is in place held % HELD_SLOTS */
	__u32 pad;
};

#define EVENT_FRAME 2048 /* a power of two */
struct event {
	struct note note;
	__u64 at;     /* ns of the monotonic clock: note's own is a coarse one */
	__u32 length; /* of the frame */
	__u32 kept;   /* bytes of frame */
	__u8 frame[EVENT_FRAME];
};

/* What to watch for. */
struct watch {
	union addr addr; /* masked; of source or destination */
	union addr mask;
	__u64 outcomes;  /* a bit for each */
	__u64 hidden;    /* programs: events beyond the rate, or without room */
	__u32 ifindex;   /* 0: any */
	__u32 snap;      /* bytes of frames to keep; 0: none */
	__be16 port;     /* of source or destination; 0: any */
	__u8 protocol;   /* 0: any */
	__u8 pad[5];
};
