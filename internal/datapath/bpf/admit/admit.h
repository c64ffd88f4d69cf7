/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A packet without a connection: a service's first packet, or none of ours. */
#pragma once

#include "schedule/busy.h"
#include "admit/defence.h"
#include "conn/ecmp.h"
#include "conn/existing.h"
#include "ftp/ftp.h"
#include "schedule/schedule.h"
#include "admit/service.h"
#include "admit/source_limit.h"
#include "splice/splice.h"
#include "hook/start.h"

/* refuse answers a packet that no server accepts with "port unreachable". It passes two kinds to the host instead:
 * ICMP errors, and packets that matched the FTP service on another port. */
static __always_inline int refuse(struct context *ctx, struct scratch *s)
{
	if (s->packet.flags & PACKET_QUOTED ||
	    (s->key.port == bpf_htons(FTP_PORT) && s->packet.dport != s->key.port))
		return finish(OUTCOME_PASS_NOT_OURS, XDP_PASS);
	if (splicing && s->packet.splice & SPLICE_COOKIE)
		return tail_call(ctx, STAGE_RESET); /* its client is connected, and would ignore an ICMP error */
	s->vip = s->packet.destination;
	s->answer = ANSWER_UNREACHABLE;
	s->mtu = 0;
	return tail_call(ctx, STAGE_ANSWER);
}

/* may_open reports whether a packet may open a connection. For TCP that is a SYN or, with sloppy_tcp, anything but a
 * RST. For SCTP it is an INIT or, with sloppy_sctp, anything but an ABORT. */
static __always_inline bool may_open(const struct packet *p, const struct control *k)
{
	if (p->protocol == IPPROTO_UDP || p->flags & PACKET_QUOTED)
		return true;
	if (p->flags & PACKET_RST)
		return false;
	return p->flags & PACKET_SYN || tuned(k, p->protocol == IPPROTO_TCP ? TUNE_SLOPPY_TCP : TUNE_SLOPPY_SCTP);
}

/* is_known_after_all does the connection lookup that the entry program skipped for a SYN. The set has reached the
 * cache during the service lookup. If the home entry is taken, it prefetches the entry that the connection will get. */
static __always_inline bool is_known_after_all(struct packet *p, const struct control *k)
{
	__u64 hash = source_hash(p), word, unused;
	__u32 slot;

	p->flags &= ~PACKET_UNSEARCHED;
	if (tagged(hash, &word) || SPILLS(word) || tagged(destination_hash(p), &unused))
		return find_current(p, &slot, k);

	slot = free_near(home_of(hash), word);
	if (slot)
		prefetch_entry(slot);

	hash_packet(p);
	return false;
}

static __always_inline int admit_new(struct context *ctx, struct scratch *s)
{
	struct packet *p = &s->packet;
	struct service *service = service_of(ctx, s);
	struct control *k = control();
	int ended;

	if (!k)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (p->flags & PACKET_UNSEARCHED && is_known_after_all(p, k))
		return tail_call(ctx, STAGE_KNOWN);
	if (may_be_expected(s, service, READ(k->uses)) && is_expected(s, READ(k->now)) && is_for_us(ctx, p))
		return tail_call(ctx, STAGE_FTP);

	if (!service) {
		struct asker client = {};

		if (p->flags & PACKET_REUSES)
			end_reused(p);
		if (has_askers(k) && !(p->flags & PACKET_QUOTED) && find_asker(p, &client))
			return to_asker(ctx, s, &client);
		return finish(OUTCOME_PASS_NOT_OURS, XDP_PASS);
	}

	if (!is_for_us(ctx, p))
		return pass_other_mac(p, k);
	if (is_standby(&p->destination, k))
		return on_standby(p, p->flags & PACKET_SYN);
	if (access_denies(p, k))
		return finish(OUTCOME_DROP_ACCESS, XDP_DROP);

	s->service = *service;
	if (has_splices(s) && (ended = greet(ctx, s, k)))
		return ended;

	if (unlikely(s->service.flags & SERVICE_ECMP)) {
		if ((ended = without_peers_entry(ctx, s, k)))
			return ended;
	} else if (!may_open(p, k)) {
		if (overflowed())
			return without_entry(ctx, s, OUTCOME_PASS_NO_CONN);
		return no_connection(ctx, s, k);
	}

	/* An FTP server's data connection to its client is either this host's own or returns without our help. */
	if (p->sport == bpf_htons(FTP_DATA_PORT))
		return finish(OUTCOME_PASS_NOT_OURS, XDP_PASS);
	if (is_dropped(k))
		return finish(OUTCOME_DROP_OVERLOAD, XDP_DROP);
	if (READ(k->limit_rate) && is_over_limit(p))
		return finish(OUTCOME_DROP_LIMIT, XDP_DROP);

	note_pace(s->service.id, k);
	s->controller.index = 0;

	if (s->service.flags & SERVICE_PERSISTENT)
		return tail_call(ctx, STAGE_PERSIST);
	if (s->key.protocol && s->key.port != p->dport)
		return refuse(ctx, s); /* other ports need persistence */

	return schedule(ctx, &s->service);
}
