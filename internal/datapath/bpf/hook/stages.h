/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The stages: programs that a packet may reach by tail call. The entry program holds only the short path for
 * established connections. */
#pragma once

#include "maps/maps.h"

enum stage {
	STAGE_NEW,       /* no connection: is there a service? */
	STAGE_WALK,      /* rr, wrr */
	STAGE_LEAST,     /* lc, wlc, sed, nq, fo, ovf */
	STAGE_TABLE,     /* sh, dh, mh */
	STAGE_CONNECT,   /* a server was chosen */
	STAGE_STATELESS, /* the table is full */
	STAGE_ANSWER,    /* the packet becomes an ICMP error to its sender */
	STAGE_ENTRY,     /* the entry itself, for packets that another hook has picked out */
	STAGE_ICMP,      /* an ICMP packet came */
	STAGE_FRAGMENT,  /* a parsed fragment */
	STAGE_RAND,      /* twos, lblc, lblcr */
	STAGE_TUNNEL,    /* the packet goes to scratch's server in a tunnel */
	STAGE_TUNNEL_ERROR, /* an ICMP error came that may be about a tunnel's packet */
	STAGE_PERSIST,   /* a new connection of a persistent service */
	STAGE_RESET,     /* a packet of a connection that is to be ended */
	STAGE_KNOWN,     /* another CPU has begun the packet's connection */
	STAGE_TEMPLATE,  /* a server was chosen for a persistent client */
	STAGE_RECORD,    /* the packet has its verdict, which must be recorded */
	STAGE_OPEN,      /* a plain SYN: the short path */
	STAGE_CHANGE,    /* a plain packet that may change a state: the short path */
	STAGE_FULL,      /* all that the short path has left: parse, connection, forward */
	STAGE_FULLNAT,   /* a packet of a FULLNAT connection is to be translated and sent */
	STAGE_NAT64,     /* the same, into the other family */
	STAGE_NAT64_ERROR, /* the same, for an ICMP error */
	STAGE_SPLICE,    /* a packet of a connection with the SYN proxy or a PROXY header */
	STAGE_FTP,       /* a packet of an FTP control connection, or the SYN of its data connection */
	STAGE_CHAIN,     /* a fragment or a packet with options came, and is parsed only in part */
	STAGE_FLOOD,     /* a plain SYN that gets no entry: the short path */
	STAGES,
};

struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, STAGES);
	__type(key, __u32);
	__type(value, __u32);
} stages SEC(".maps"), stages_tc SEC(".maps"); /* Go; an array takes programs of one type */

/* jump returns only if the stage is missing. The kernel makes a direct jump of a call that always has the same stage. The
 * static form keeps the compiler from merging two such calls into one. */
static __always_inline void jump(struct context *ctx, enum stage stage)
{
	if (__builtin_constant_p(stage))
		bpf_tail_call_static(ctx, AT_TC ? &stages_tc : &stages, stage);
	else
		bpf_tail_call(ctx, AT_TC ? &stages_tc : &stages, stage);
}

/* tail_call continues in another stage. It returns only if that stage is missing. */
static __always_inline int tail_call(struct context *ctx, enum stage stage)
{
	jump(ctx, stage);
	return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
}

#ifdef HOOK_TC
/* to_entry sends a packet down the path from another hook. It returns TC's verdict if the entry is missing. */
static __always_inline int to_entry(struct context *ctx)
{
	tail_call(ctx, STAGE_ENTRY);
	return TC_ACT_SHOT;
}
#endif

/* tail_call_packet is tail_call for a packet that scratch does not hold yet. */
static __always_inline int tail_call_packet(struct context *ctx, const struct packet *p,
					  enum stage stage)
{
	struct scratch *s = scratch();

	if (!s)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	s->packet = *p;
	return tail_call(ctx, stage);
}

/* into_tunnel sends the packet to a server behind a tunnel. outcome is what it is counted as then. */
static __always_inline int into_tunnel(struct context *ctx, const struct packet *p, __u32 slot,
				       enum outcome outcome)
{
	struct scratch *s = scratch();

	if (!s)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	s->packet = *p;
	s->slot = slot;
	s->outcome = outcome;
	return tail_call(ctx, STAGE_TUNNEL);
}

/* answer turns the packet into an ICMP error from the VIP to its sender. */
static __always_inline int answer(struct context *ctx, const struct packet *p, const union addr *vip,
				  enum answer what, __u32 mtu)
{
	struct scratch *s = scratch();

	if (!s)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	s->packet = *p;
	s->vip = *vip;
	s->answer = what;
	s->mtu = mtu;
	return tail_call(ctx, STAGE_ANSWER);
}
