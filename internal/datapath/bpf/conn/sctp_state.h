/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The states of an SCTP association, as ip_vs keeps them: from the server's point of view. */
#pragma once

#include "table/entry.h"
#include "packet/sctp.h"

/* A transition leads from a set of states to one state. */
struct transition {
	__u16 from;
	__u16 to;
};

#define IN(state) (1 << SCTP_##state)
#define ANY 0xffff
#define INITS (IN(NONE) | IN(INIT1) | IN(INIT))
#define CALLED (INITS | IN(COOKIE_SENT) | IN(COOKIE_REPLIED)) /* the client has begun the handshake */
#define OPENING (CALLED | IN(COOKIE_WAIT) | IN(COOKIE) | IN(COOKIE_ECHOED))
#define ENDED (IN(REJECTED) | IN(CLOSED))

/* The transitions by direction and chunk type. The first that fits applies; if none does, the state stays. test/kernel
 * compares them with ip_vs of Linux 6.1. */
static const struct transition sctp_transitions[DIRECTIONS][CHUNK_TYPES][2] = {
	[FROM_CLIENT] = {
		[CHUNK_DATA] = { { IN(NONE), SCTP_ESTABLISHED } },
		[CHUNK_INIT] = { { IN(NONE), SCTP_INIT1 }, { IN(INIT1) | ENDED, SCTP_INIT } },
		[CHUNK_INIT_ACK] = { { INITS, SCTP_COOKIE_WAIT }, { IN(COOKIE_WAIT), SCTP_COOKIE } },
		[CHUNK_COOKIE_ECHO] = { { IN(NONE) | IN(COOKIE_SENT), SCTP_COOKIE_REPLIED }, { IN(INIT1), SCTP_INIT } },
		[CHUNK_COOKIE_ACK] = { { IN(NONE) | IN(COOKIE_ECHOED), SCTP_ESTABLISHED } },
		[CHUNK_SHUTDOWN] = { { IN(NONE) | IN(ESTABLISHED), SCTP_SHUTDOWN_RECEIVED } },
		[CHUNK_SHUTDOWN_ACK] = { { IN(NONE) | IN(SHUTDOWN_SENT) | IN(SHUTDOWN_ACK_SENT), SCTP_CLOSED },
					 { IN(INIT1), SCTP_INIT } },
		[CHUNK_SHUTDOWN_COMPLETE] = { { INITS | IN(SHUTDOWN_ACK_SENT), SCTP_CLOSED } },
		[CHUNK_ERROR] = { { IN(NONE) | IN(COOKIE_ECHOED), SCTP_CLOSED } },
		[CHUNK_ABORT] = { { IN(COOKIE_WAIT), SCTP_REJECTED }, { ANY, SCTP_CLOSED } },
	},
	[FROM_SERVER] = {
		[CHUNK_DATA] = { { IN(NONE), SCTP_ESTABLISHED } },
		[CHUNK_INIT] = { { ANY ^ IN(ESTABLISHED), SCTP_COOKIE_WAIT } },
		[CHUNK_INIT_ACK] = { { INITS, SCTP_COOKIE_SENT } },
		[CHUNK_COOKIE_ECHO] = { { OPENING, SCTP_COOKIE_ECHOED } },
		[CHUNK_COOKIE_ACK] = { { OPENING, SCTP_ESTABLISHED } },
		[CHUNK_SHUTDOWN] = { { OPENING | IN(ESTABLISHED), SCTP_SHUTDOWN_SENT } },
		[CHUNK_SHUTDOWN_ACK] = { { CALLED | IN(SHUTDOWN_SENT) | IN(SHUTDOWN_RECEIVED), SCTP_SHUTDOWN_ACK_SENT } },
		[CHUNK_SHUTDOWN_COMPLETE] = { { IN(NONE), SCTP_CLOSED } },
		[CHUNK_ERROR] = { { CALLED, SCTP_CLOSED } },
		[CHUNK_ABORT] = { { IN(INIT1), SCTP_REJECTED }, { ANY, SCTP_CLOSED } },
	},
	[FROM_CLIENT_ONLY] = {
		[CHUNK_DATA] = { { IN(NONE) | IN(COOKIE_WAIT), SCTP_ESTABLISHED } },
		[CHUNK_INIT] = { { IN(NONE), SCTP_INIT1 }, { CALLED | IN(COOKIE_WAIT) | ENDED, SCTP_INIT } },
		[CHUNK_INIT_ACK] = { { CALLED | IN(COOKIE_WAIT), SCTP_COOKIE_ECHOED } },
		[CHUNK_COOKIE_ECHO] = { { CALLED | IN(COOKIE_WAIT), SCTP_ESTABLISHED } },
		[CHUNK_COOKIE_ACK] = { { OPENING ^ (IN(INIT1) | IN(INIT) | IN(COOKIE_WAIT)), SCTP_ESTABLISHED } },
		[CHUNK_SHUTDOWN] = { { IN(NONE) | IN(ESTABLISHED), SCTP_SHUTDOWN_RECEIVED } },
		[CHUNK_SHUTDOWN_ACK] = { { IN(NONE) | IN(ESTABLISHED) | IN(SHUTDOWN_SENT) | IN(SHUTDOWN_ACK_SENT), SCTP_CLOSED },
					 { IN(INIT1), SCTP_INIT } },
		[CHUNK_SHUTDOWN_COMPLETE] = { { CALLED | IN(SHUTDOWN_RECEIVED) | IN(SHUTDOWN_ACK_SENT), SCTP_CLOSED } },
		[CHUNK_ERROR] = { { IN(NONE), SCTP_CLOSED } },
		[CHUNK_ABORT] = { { IN(COOKIE_WAIT), SCTP_REJECTED }, { ANY, SCTP_CLOSED } },
	},
};

#undef IN
#undef ANY
#undef INITS
#undef CALLED
#undef OPENING
#undef ENDED

/* sctp_timeout returns a state's timeout in seconds. As in ip_vs, these can't be changed. */
static __always_inline __u32 sctp_timeout(__u32 state)
{
	switch (state) {
	case SCTP_NONE:
		return 2;
	case SCTP_INIT1:
	case SCTP_REJECTED:
		return 4; /* just over the first retransmission timeout */
	case SCTP_ESTABLISHED:
		return 900;
	default:
		return 61; /* just over the longest one */
	}
}

/* next_sctp_state is next_state for SCTP. Only an established association counts as active. */
__noinline __u64 next_sctp_state(__u64 word, __u32 event, __u32 from_server)
{
	__u32 direction = from_server ? FROM_SERVER : word & STATE_FLAG_NOOUTPUT ? FROM_CLIENT_ONLY : FROM_CLIENT;
	const struct transition *t = sctp_transitions[direction][event % CHUNK_TYPES];
	__u32 state = word & STATE_MASK;

	if (!t->from)
		t = sctp_transitions[direction][CHUNK_DATA];

	if (t[0].from >> state & 1)
		state = t[0].to;
	else if (t[1].from >> state & 1)
		state = t[1].to;

	if (from_server)
		word &= ~STATE_FLAG_NOOUTPUT;

	word = state == SCTP_ESTABLISHED ? word & ~STATE_FLAG_INACTIVE : word | STATE_FLAG_INACTIVE;
	return with_state(word, state, sctp_timeout(state));
}
