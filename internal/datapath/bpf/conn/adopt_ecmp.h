/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Which report of a connection wins when several directors are active. Reports of its owner, of former owners and of
 * bystanders arrive in any order, so the time of the last packet decides, for adopted entries too. */
#pragma once

#include "schedule/persist.h"

#define AGE_TOLERANCE 2000 /* ms: reports carry whole seconds, and spend time under way */

/* age_of returns the ms since a connection's last packet, from the seconds that were left of its state's timeout. */
static __always_inline __s64 age_of(__u8 protocol, __u64 state, __u32 left, const struct dest *d, const struct control *k)
{
	__u32 whole = protocol == IPPROTO_SCTP ? sctp_timeout(state & STATE_MASK) : timeout_of(k, d, protocol, state & STATE_MASK);

	return whole > left ? (__s64)(whole - left) * 1000 : 0;
}

/* peers_lead returns by how many ms the peer's last packet is later than that of our entry. */
static __always_inline __s64 peers_lead(const struct conn *c, __u64 state, const struct adopted *a, const struct dest *d,
					const struct control *k)
{
	__s32 idle = READ(k->now) - READ(c->seen);

	return idle + age_of(a->protocol, state, STATE_TIMEOUT(state), d, k) - age_of(a->protocol, a->state, a->timeout, d, k);
}

/* sorts_before is an order of servers that all directors share. */
static __always_inline bool sorts_before(const struct dest *a, const struct dest *b)
{
	if (a->addr.half[0] != b->addr.half[0])
		return a->addr.half[0] < b->addr.half[0];
	return a->addr.half[1] != b->addr.half[1] ? a->addr.half[1] < b->addr.half[1] : a->port < b->port;
}

/* keeps_template reports whether our template stays although the peer's has another server, d. Two directors that have
 * chosen at the same time would swap their choices, so then the same one of the two wins everywhere. */
static __always_inline bool keeps_template(const struct conn *t, __u64 state, const struct adopted *a, const struct dest *d,
					   const struct control *k)
{
	struct dest *ours = dest_at(READ(t->dest));
	__u32 now = READ(k->now);

	if (!ours || !template_is_valid(t, k) || expired(t, state, now))
		return false;
	if (a->copy || (d->flags & (DEST_AVAILABLE | DEST_FAILED)) != DEST_AVAILABLE)
		return true;
	return (__s32)(now - READ(t->seen)) < AGE_TOLERANCE && sorts_before(ours, d);
}

/* TCP's states, in the order in which a connection passes them. */
enum progress { OPENING, BOTH_OPEN, ONE_CLOSED, BOTH_CLOSED };

static __always_inline enum progress progress(__u64 state)
{
	switch (state & STATE_MASK) {
	case TCP_ESTABLISHED:
		return BOTH_OPEN;
	case TCP_FIN_WAIT:
	case TCP_CLOSE_WAIT:
		return ONE_CLOSED;
	case TCP_TIME_WAIT:
	case TCP_CLOSE:
		return BOTH_CLOSED;
	default:
		return OPENING;
	}
}

/* is_further reports whether the peer has seen more of a FULLNAT connection. Once that has moved, one director sees its
 * requests and another its replies. So a later packet on one side does not disprove what the other has seen. */
static __always_inline bool is_further(__u64 state, const struct adopted *a)
{
	return a->lport && progress(a->state) > progress(state);
}

/* is_behind is the opposite. A connection whose end we have only heard of may open again, though: with persistence,
 * its owner keeps the binding when the client reuses its port. */
static __always_inline bool is_behind(__u64 state, const struct adopted *a)
{
	return a->lport && progress(a->state) < progress(state) &&
	       !(state & STATE_FLAG_ADOPTED && progress(state) == BOTH_CLOSED && progress(a->state) <= BOTH_OPEN);
}

/* joins_closes moves a FULLNAT connection to TIME_WAIT if we have seen one side's FIN and the peer the other's, and reports
 * whether it did. */
static __always_inline bool joins_closes(struct conn *c, __u32 index, __u64 state, const struct adopted *a,
					 const struct control *k)
{
	if (!a->lport || progress(state) != ONE_CLOSED || progress(a->state) != ONE_CLOSED ||
	    !((state ^ a->state) & STATE_MASK))
		return false;
	WRITE(c->seen, READ(k->now));
	move_state(index, IPPROTO_TCP, EVENT_FIN, (a->state & STATE_MASK) == TCP_FIN_WAIT);
	return true;
}

/* keeps_entry reports whether our entry wins over a peer's report. In doubt, a first-hand report wins over what we have
 * only heard, and a copy loses. So does a closed connection that is not the same, having another server or binding: the
 * client has reused its port since. */
static __always_inline bool keeps_entry(const struct conn *c, __u64 state, const struct adopted *a, const struct dest *d,
					const struct control *k, bool same)
{
	__s64 lead;

	if (a->family & FAMILY_TEMPLATE)
		return !same && keeps_template(c, state, a, d, k);
	lead = peers_lead(c, state, a, d, k);
	if (a->copy || (same ? is_behind(state, a) : a->state & STATE_FLAG_INACTIVE))
		return lead <= AGE_TOLERANCE;
	return lead < (state & STATE_FLAG_ADOPTED || (same && is_further(state, a)) ? -AGE_TOLERANCE : 0);
}
