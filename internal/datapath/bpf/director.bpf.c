// SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause)
/* Drover's director. A packet's way: parse, connection, (service, schedule, new connection), forward,
 * count. The entry is attached to the interfaces; the other programs are its stages.
 *
 * By itself this file builds the object for XDP, with the maps and the programs that Go calls. tc.bpf.c includes it. */
#include "admit/admit.h"
#include "schedule/busy.h"
#include "conn/connect.h"
#include "admit/defence.h"
#include "conn/ecmp.h"
#include "observe/end.h"
#include "hook/enter.h"
#include "conn/existing.h"
#include "fragment/fragments.h"
#include "ftp/ftp.h"
#include "fragment/hold.h"
#include "hook/lease.h"
#include "admit/source_limit.h"
#include "schedule/locality.h"
#include "icmp/make_error.h"
#include "fullnat/nat64_error.h"
#include "packet/options.h"
#include "packet/parse.h"
#include "schedule/persist.h"
#include "icmp/relay_error.h"
#include "fragment/reorder.h"
#include "fragment/replay.h"
#include "conn/reset.h"
#include "schedule/schedule.h"
#include "admit/service.h"
#include "splice/splice.h"
#include "hook/start.h"
#include "schedule/stateless.h"
#include "tunnel/tunnel.h"
#include "tunnel/tunnel_error.h"
#include "schedule/twochoices.h"

#ifndef HOOK_TC
#include "maps/attached.h"
#include "calls.h"
#include "hook/trunk.h"
#endif

char _license[] SEC("license") = "Dual BSD/GPL";

#ifndef HOOK_TC
/* Makes these types known to bpf2go, which reads them from the object's BTF. */
const struct block_head *unused_head __attribute__((unused));
const enum outcome *unused_outcome __attribute__((unused));
const enum scheduler *unused_scheduler __attribute__((unused));
const enum life *unused_life __attribute__((unused));
const enum tune *unused_tune __attribute__((unused));
const struct event *unused_event __attribute__((unused));
const struct suspect *unused_suspect __attribute__((unused));
const enum adoption *unused_adoption __attribute__((unused));
const enum failure *unused_failure __attribute__((unused));
const struct adjustment *unused_adjustment __attribute__((unused));
#endif

/* STAGE defines a tail-call program. Its body gets s, the scratch value that the previous stage filled. */
#define STAGE(name)                                                                     \
	static __always_inline int name##_stage(struct context *ctx, struct scratch *s); \
	SEC(HOOK_SECTION)                                                                       \
	int name(struct context *ctx)                                                    \
	{                                                                               \
		struct scratch *s = scratch();                                          \
                                                                                        \
		if (!s)                                                                 \
			return verdict_of(XDP_DROP);                                    \
		return end(ctx, &s->packet, name##_stage(ctx, s));                      \
	}                                                                               \
	static __always_inline int name##_stage(struct context *ctx, struct scratch *s)

STAGE(new_conn)
{
	return admit_new(ctx, s);
}

STAGE(persist_client)
{
	return persist(ctx, s);
}

STAGE(persist_template)
{
	return begin_template(ctx, s);
}

/* use_server continues with the server that a scheduler picked. If there is none, it refuses the packet, or drops it
 * if the service makes its clients wait. */
static __always_inline int use_server(struct context *ctx, struct scratch *s, __u32 slot)
{
	if (s->packet.flags & PACKET_REUSES)
		end_reused(&s->packet);
	if (!slot && s->service.flags & SERVICE_WAITS)
		return finish(OUTCOME_DROP_WAIT, XDP_DROP);
	if (!slot)
		return refuse(ctx, s);
	s->slot = slot;
	return tail_call(ctx, s->service.flags & SERVICE_PERSISTENT ? STAGE_TEMPLATE : STAGE_CONNECT);
}

STAGE(sched_walk)
{
	struct pace *busy = busy_pace(s->service.id);

	return use_server(ctx, s, busy ? pick_own_walk(&s->service, busy) : pick_walk(&s->service));
}

STAGE(sched_least)
{
	bool busy = busy_pace(s->service.id);
	__u32 slot = busy ? pick_busy_least(&s->service) : NO_SERVER;

	return use_server(ctx, s, slot ?: pick_least(&s->service, busy ? NO_RESCAN : s->packet.hash));
}

STAGE(sched_table)
{
	return use_server(ctx, s, pick_table(&s->service, &s->packet));
}

STAGE(sched_rand)
{
	switch (s->service.scheduler) {
	case SCHED_LBLC:
		return use_server(ctx, s, pick_lblc(&s->service, &s->packet));
	case SCHED_LBLCR:
		return use_server(ctx, s, pick_lblcr(&s->service, &s->packet));
	default:
		return use_server(ctx, s, pick_two(&s->service));
	}
}

STAGE(connect_server)
{
	return connect(ctx, s);
}

/* The packet's connection was created meanwhile, or was found late. */
STAGE(known_conn)
{
	struct control *k = control();
	struct conn *c;
	__u32 slot;

	c = find(&s->packet, &slot);
	if (!c || !k)
		return finish(OUTCOME_DROP_CONTENDED, XDP_DROP);
	if (s->packet.flags & PACKET_FIRST_FRAGMENT)
		remember_fragment(&s->packet, s->fragment);

	return forward_known(ctx, &s->packet, c, slot, k);
}

STAGE(forward_stateless)
{
	if (s->outcome == OUTCOME_FORWARD_ICMP)
		return relay_by_hash(ctx, s);
	if (s->packet.event == EVENT_SYN || s->packet.event == EVENT_INIT || s->packet.protocol == IPPROTO_UDP)
		note_overflow(control());
	return stateless(ctx, s);
}

STAGE(answer_error)
{
	if (!within_rate(now_ms()))
		return finish(OUTCOME_DROP_RATE_LIMIT, XDP_DROP);
	if (from_here(&s->packet))
		drop_alias(ctx, &s->packet);

	restore_seq(ctx, &s->packet);
	if (!strip_options(ctx, &s->packet) || !make_error(ctx, s, 0))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	/* Recorded here and not by is_recorded, which forwarded packets pass too. */
	if (s->answer == ANSWER_TOO_BIG)
		note_packet(&s->packet, OUTCOME_ANSWER_TOO_BIG, s->packet.in);

	return answer_by(ctx, s->packet.in, answered(s->answer));
}

STAGE(answer_reset)
{
	return reset(ctx, &s->packet);
}

/* ICMP: relays errors, and passes echo and everything else to the host. */
STAGE(icmp)
{
	void *end = (void *)(long)ctx->data_end;
	__u8 *type = frame_at(ctx, s->packet.transport);

	if ((void *)(type + ICMP_HEADER) > end)
		return finish(OUTCOME_PASS_MALFORMED, XDP_PASS);
	if (is_error(s->packet.family, *type))
		return relay_error(ctx, s);
	if (s->packet.family == FAMILY_V6 && !options_length(&s->packet) && is_lapsed_ndp(ctx))
		return finish(OUTCOME_DROP_LEASE, XDP_DROP);

	return finish(OUTCOME_PASS_PROTOCOL, XDP_PASS);
}

/* refuse_options ends a packet after PARSED_REFUSED. The host may accept it, so a service's must not get there. */
static __always_inline int refuse_options(struct scratch *s, const struct control *k)
{
	if (!is_ours(s, k))
		return finish(OUTCOME_PASS_PROTOCOL, XDP_PASS);
	if (is_standby(&s->packet.destination, k))
		return finish(OUTCOME_PASS_STANDBY, XDP_PASS);
	return finish(OUTCOME_DROP_OPTIONS, XDP_DROP);
}

static __always_inline int after_chain(struct context *ctx, struct scratch *s, enum parsed parsed)
{
	struct packet *p = &s->packet;
	struct control *k = control();
	__u32 slot = 0;

	if (!k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (parsed == PARSED_TRANSPORT)
		note_chunk(ctx, p);

	begin(ctx, p);

	switch (parsed) {
	case PARSED_TRANSPORT:
		if (p->flags & PACKET_FIRST_FRAGMENT)
			return tail_call(ctx, STAGE_FRAGMENT);
		return tail_call(ctx, find_current(p, &slot, k) ? STAGE_KNOWN : STAGE_NEW);
	case PARSED_LATER_FRAGMENT:
		return tail_call(ctx, STAGE_FRAGMENT);
	case PARSED_ICMP:
		return tail_call(ctx, STAGE_ICMP);
	case PARSED_REFUSED:
		return refuse_options(s, k);
	case PARSED_PROTOCOL:
		return finish(OUTCOME_PASS_PROTOCOL, XDP_PASS);
	default:
		return finish(OUTCOME_PASS_MALFORMED, XDP_PASS);
	}
}

/* STAGE_CHAIN. As a STAGE, but a frame that XDP leaves to TC has no outcome yet. */
SEC(HOOK_SECTION)
int parse_rest(struct context *ctx)
{
	enum parsed parsed = parse_chain(ctx);
	struct scratch *s = scratch();

	if (!s)
		return verdict_of(XDP_DROP);

	if (!AT_TC && parsed == PARSED_SPLIT) {
		issue_receipt(ctx, false);
		return XDP_PASS;
	}

	return end(ctx, &s->packet, after_chain(ctx, s, parsed));
}

STAGE(fragment)
{
	struct control *k = control();

	if (!k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return s->packet.flags & PACKET_FIRST_FRAGMENT ? first_fragment(ctx, s, k) : later_fragment(ctx, s, k);
}

STAGE(tunnel)
{
	return send_in_tunnel(ctx, s);
}

STAGE(tunnel_error)
{
	return relay_tunnel_error(ctx, s);
}

STAGE(fullnat)
{
	return has_fullnat ? forward_fullnat(ctx, s) : finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
}

STAGE(nat64)
{
	return has_fullnat ? forward_nat64(ctx, s) : finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
}

STAGE(nat64_error)
{
	return has_fullnat ? relay_error64(ctx, s) : finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
}

STAGE(ftp)
{
	return help_ftp(ctx, s);
}

/* As a STAGE, but a frame that XDP leaves to TC has no outcome yet. */
SEC(HOOK_SECTION)
int forward_spliced(struct context *ctx)
{
	struct scratch *s = scratch();
	int finished;

	if (!splicing || !s)
		return verdict_of(XDP_DROP);
#ifdef HOOK_TC
	if (s->packet.splice & SPLICE_LENT && s->slot & OVERDUE_SYN_ACK)
		return end(ctx, &s->packet, repeat_syn_ack(ctx, &s->packet, s->slot));
#endif
	finished = splice(ctx, s);
	return !AT_TC && finished == LEFT_TO_TC ? XDP_PASS : end(ctx, &s->packet, finished);
}

SEC(HOOK_SECTION)
int record_end(struct context *ctx)
{
	struct scratch *s = scratch();

	if (!s)
		return verdict_of(XDP_DROP);
	record(ctx, &s->packet, s->finished);
	return verdict_of(s->finished & 0xff);
}
