/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* What became of a packet. Each packet ends in exactly one of these, and is counted there. */
#pragma once

enum outcome {
	OUTCOME_PASS_OTHER,     /* not IPv4 or IPv6: ARP, VLAN-tagged, ... */
	OUTCOME_PASS_PROTOCOL,  /* not TCP, UDP, SCTP or an ICMP error */
	OUTCOME_PASS_MALFORMED, /* lengths that do not fit: left to the host to refuse */
	OUTCOME_PASS_NOT_OURS,  /* no service and no connection */
	OUTCOME_PASS_NO_CONN,   /* TCP or SCTP to a service, without SYN or INIT and without a connection */
	OUTCOME_PASS_OTHERHOST, /* ours by its addresses, but the frame is for another machine's MAC */
	OUTCOME_PASS_LOCAL_SERVER, /* to a server on this host */
	OUTCOME_PASS_STANDBY,   /* for a VIP that another director has */
	OUTCOME_FORWARD_ROUTE,
	OUTCOME_FORWARD_MASQ_IN,
	OUTCOME_FORWARD_MASQ_OUT,
	OUTCOME_FORWARD_ICMP,
	OUTCOME_FORWARD_FRAGMENT,
	OUTCOME_FORWARD_STATELESS, /* the table is full: by hash, without an entry */
	OUTCOME_FORWARD_TUNNEL,
	OUTCOME_FORWARD_LOCAL_CLIENT, /* a server's reply to a client on this host */
	OUTCOME_HOLD_FRAGMENT, /* it waits for its datagram's first */
	OUTCOME_HOLD_REPLAY,   /* of a datagram that is waited for: it comes in once more, in order */
	OUTCOME_ANSWER_UNREACHABLE,
	OUTCOME_ANSWER_TIME_EXCEEDED,
	OUTCOME_ANSWER_TOO_BIG,
	OUTCOME_ANSWER_RESET, /* TCP, of a connection that was to be ended */
	OUTCOME_ANSWER_ASK_NEIGHBOUR, /* left with the kernel, so that it asks a silent next hop again */
	OUTCOME_DROP_SERVER_GONE,     /* its server was deleted */
	OUTCOME_DROP_NO_ROUTE,
	OUTCOME_DROP_NO_NEIGHBOUR, /* being resolved, no answer yet */
	OUTCOME_DROP_TABLE_FULL,
	OUTCOME_DROP_BUCKET_FULL,
	OUTCOME_DROP_CONTENDED, /* two CPUs raced for the same new connection; the client retransmits */
	OUTCOME_DROP_RATE_LIMIT, /* an ICMP answer over the limit */
	OUTCOME_DROP_FRAGMENT,  /* a later fragment whose first was not seen, and that is not held */
	OUTCOME_DROP_NO_SOURCE,    /* tunnel: the director has no address towards the server */
	OUTCOME_DROP_TUNNEL_MTU,   /* tunnel: it does not fit, and its sender cannot be told */
	OUTCOME_DROP_TUNNEL_ERROR, /* about a tunnel's packet, but quotes too little to find its connection */
	OUTCOME_DROP_LOOPBACK, /* NAT: its server is on a loopback address, and it came from outside */
	OUTCOME_DROP_HALF_OPEN, /* half_open_max is reached, and NAT needs an entry */
	OUTCOME_DROP_OVERLOAD,  /* dropped by the drop_packet defence */
	OUTCOME_DROP_ACCESS,   /* an access rule denies it */
	OUTCOME_DROP_LIMIT,    /* its source opens too many connections */
	OUTCOME_DROP_LEASE,    /* ARP or neighbour solicitation for a VIP whose daemon is dead */
	OUTCOME_DROP_AWAIT,    /* no connection, but a peer director may sync it soon */
	OUTCOME_DROP_INTERNAL,  /* a map or stage is missing: a defect of ours */
	OUTCOME_DROP_RESIZE,   /* the kernel made no room for a tunnel's or an answer's headers */
	OUTCOME_DROP_FORGED,    /* it came from outside with the mark of forward/hand_over.h, or too many priority tags */
	OUTCOME_DROP_DEVICE,    /* a driver refused it, after it had another outcome: refusals.bpf.c */
	OUTCOME_DROP_WAIT,      /* its service expects a server soon; the client retransmits */
	OUTCOME_FORWARD_FULLNAT_IN,
	OUTCOME_FORWARD_FULLNAT_OUT,
	OUTCOME_DROP_NO_PORT, /* FULLNAT: the local addresses have no free port towards the server */
	OUTCOME_DROP_NAT64,   /* it has no translation into the other family */
	OUTCOME_ANSWER_SYN_COOKIE, /* a SYN-ACK of the SYN proxy */
	OUTCOME_DROP_HANDSHAKE, /* of a splice, and it has no place in the handshake with the server */
	OUTCOME_DROP_REFUSAL,   /* a server's first refusal of a SYN, held back while the director probes it */
	OUTCOME_HOLD_CUT,       /* too large, and goes on in fragments, which have outcomes of their own */
	OUTCOME_ANSWER_SYN_ACK_AGAIN, /* the SYN proxy repeats its SYN-ACK */
	OUTCOME_ANSWER_COOKIE_ALONE,  /* counted besides OUTCOME_ANSWER_SYN_COOKIE: that SYN-ACK will not be repeated */
	OUTCOME_DROP_OPTIONS, /* for a service, with a source route or with options that can't be read */
	OUTCOMES,
};
