/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The timer. It updates the clock and expires connections, one bounded slice of the table at a time, without any
 * Drover process. */
#pragma once

#include "admit/defence.h"
#include "forward/pause.h"
#include "timer/rate.h"
#include "table/alloc.h"
#include "observe/suspect.h"
#include "splice/syn_acks.h"

#define CLOCK_MONOTONIC 1
#define SLICE 1024           /* entries examined in one callback */
#define SLICE_ENDED 256      /* how many of them may expire: each costs two or three cache misses */
#define SLICE_STEPS 2048     /* rows, or runs of up to 64 unused ones */
#define WARM_ENTRIES 16384   /* 1 MiB of them */
#define TICK_LONGEST 25      /* ms */
#define PASS 2000            /* ms that a pass over the used part of the table should take */
#define RESTING_TIME 1000    /* ms */
#define OVERFLOW_TIME 60000  /* ms for which stateless connections may exist after an overflow */
#define NS_PER_MS 1000000ull
#define NS_PER_SECOND 1000000000ull
#define TEMPLATE_STEP 60     /* seconds */

/* prolong extends a template that still has connections by a minute. As in ip_vs, that is its timeout from then on. */
static __always_inline int prolong(struct conn *c, __u64 state, __u32 now)
{
	__u64 word = state & ~(0xffffffull << STATE_TIMEOUT_SHIFT);

	word |= (__u64)TEMPLATE_STEP << STATE_TIMEOUT_SHIFT;
	WRITE(c->seen, now);
	__sync_val_compare_and_swap(&c->state, state, word);
	return 0;
}

static __always_inline bool keeps_connections(const struct conn *c)
{
	return c->family & FAMILY_TEMPLATE && CONTROLLED(READ(c->hop));
}

/* has_lost_server reports whether expire_nodest_conn ends this entry because its server was deleted. A template ends
 * only after its connections. */
static __always_inline bool has_lost_server(const struct conn *c)
{
	struct dest *d = dest_at(READ(c->dest));

	return d && !(READ(d->flags) & DEST_AVAILABLE) && !keeps_connections(c);
}

/* keep_ftp_control counts the last packet of an FTP data connection as one of its control connection, which is idle
 * during a transfer. Other entries may have an old row in controllers. */
__noinline int keep_ftp_control(__u32 index)
{
	struct conn *data = conn_at(index), *c = controller_of(index);
	__u64 state;

	if (!data || !c)
		return 0;

	state = READ_ACQUIRE(c->state);
	if (STATE_LIFE(state) == LIFE_LIVE && (state & STATE_MASK) == TCP_ESTABLISHED && is_ftp_control(c, state) &&
	    c->dest == data->dest && same_addr(&c->client, &data->client) && (__s32)(READ(data->seen) - READ(c->seen)) > 0)
		WRITE(c->seen, READ(data->seen));

	return 0;
}

/* may_have_ftp_control reports whether a state word is that of an open NAT connection as ftp/ftp_data.h creates them. */
static __always_inline bool may_have_ftp_control(__u64 state)
{
	const __u64 mask = STATE_FLAG_OWN_PORT | STATE_FLAG_CONTROLLED | STATE_FLAG_INACTIVE | 3 << STATE_FORWARD_SHIFT;

	return (state & mask) == (STATE_FLAG_OWN_PORT | FORWARD_MASQ << STATE_FORWARD_SHIFT);
}

/* sweep_entry advances one entry in its life cycle, and returns 1 if it ended a connection. It is a global function,
 * so it is verified once. */
__noinline int sweep_entry(__u32 index, __u64 tag, __u32 now, __u32 turn, __u32 nodest)
{
	struct conn *c = conn_at(index);
	__u64 state;

	if (!c)
		return 0;

	state = READ_ACQUIRE(c->state);
	switch (STATE_LIFE(state)) {
	case LIFE_LIVE:
		if (tag == TAG_INHERITED)
			migrate_entry(c, index, state);
		if (is_dropped_entry(c, state, index, turn))
			return expire_if(index, state);
		if (nodest && has_lost_server(c))
			return expire_if(index, state);
		note_overdue(index, state, now);
		if (may_have_ftp_control(state))
			keep_ftp_control(index);
		if (!expired(c, state, now))
			return 0;
		return keeps_connections(c) ? prolong(c, state, now) : expire_if(index, state);
	case LIFE_DEAD:
		WRITE(c->seen, now);
		WRITE(c->state, with_life(state, LIFE_RESTING));
		break;
	case LIFE_RESTING:
		if (now - READ(c->seen) >= RESTING_TIME)
			release(c, index, state);
		break;
	}

	return 0;
}

/* One callback's share of a pass. */
struct slice {
	__u32 row; /* the next */
	__u32 now;
	__u32 turn; /* of drop_entry */
	__u32 nodest;
	__u32 entries; /* looked at */
	__u32 ended;
};

static __always_inline __u32 row_count(void)
{
	return (set_count() + ROW_SETS - 1) / ROW_SETS;
}

__noinline int sweep_set(struct slice *s, __u32 number)
{
	__u64 *set = set_at(number);
	__u64 tags = set ? READ(*set) & ALL_TAGS : 0;

	if (!s || !tags)
		return 0;

	for (__u32 i = 0; i < SET_ENTRIES; i++, tags >>= TAG_BITS) {
		if ((tags & TAG_MASK) == TAG_FREE)
			continue;
		s->entries++;
		s->ended += sweep_entry(first_entry(number) + i, tags & TAG_MASK, s->now, s->turn, s->nodest) & 1;
	}

	return 1;
}

/* sweep_row returns 1 if the row had entries in use. */
__noinline int sweep_row(struct slice *s, __u32 row)
{
	int used = 0;

	for (__u32 i = 0; i < ROW_SETS; i++)
		used |= sweep_set(s, row * ROW_SETS + i);
	return used;
}

/* sweep_step sweeps the next row that is marked as used. To unmark an empty one, it clears the bit and then looks
 * again; claim sets a tag and then looks at the bit. So one of the two sees the other. */
__noinline int sweep_step(struct slice *s)
{
	__u64 *used = s ? used_word(s->row) : NULL;
	__u64 ahead, below, before;
	__u32 row;

	if (!used)
		return 0;

	ahead = READ(*used) >> s->row % 64;
	if (!ahead) {
		s->row = (s->row | 63) + 1;
		return 0;
	}

	below = (ahead - 1) & ~ahead;
	MERGE(below); /* or the compiler counts trailing zeros, with a table */
	row = s->row + __builtin_popcountll(below);
	s->row = row + 1;

	if (sweep_row(s, row))
		return 0;

	before = __sync_fetch_and_and(used, ~(1ull << row % 64));
	MERGE(before); /* a full barrier */

	if (sweep_row(s, row))
		mark_used(row);

	return 0;
}

static long sweep_next(__u32 step, struct slice *s)
{
	sweep_step(s);
	return s->row >= row_count() || s->entries >= SLICE || s->ended >= SLICE_ENDED ? 1 : 0;
}

/* sweep_slice sweeps the next entries, and returns the time until the next slice is due, in ms. */
static __always_inline __u32 sweep_slice(struct sweep *k, struct control *c, __u32 now)
{
	struct slice s = { k->cursor, now, drop_turn(c, k->passes), tuned(c, TUNE_EXPIRE_NODEST_CONN), 0, 0 };
	struct pool *pl = the_pool();
	__u32 wait;

	if (!pl)
		return TICK_LONGEST;

	bpf_loop(SLICE_STEPS, sweep_next, &s, 0);
	k->cursor = s.row;

	if (s.row >= row_count()) {
		k->cursor = 0;
		k->passes++;
		k->most = 0;
	}

	if (READ(pl->live) > k->most)
		k->most = READ(pl->live);

	WRITE(c->cold_table, k->most > WARM_ENTRIES);
	if (migrate_slice() || s.ended >= SLICE_ENDED)
		return 1;

	wait = PASS / (k->most / SLICE + 1);
	return wait > TICK_LONGEST ? TICK_LONGEST : wait ?: 1;
}

static long close_next_tallies(__u32 cpu, void *unused)
{
	close_tallies(cpu);
	return 0;
}

/* tick runs the timer's work once, and returns the ms until the next run. */
static __always_inline __u32 tick(__u32 now)
{
	__u32 zero = 0;
	struct sweep *k = bpf_map_lookup_elem(&sweeps, &zero);
	struct control *c = control();

	if (!k || !c)
		return TICK_LONGEST;
	if (now / TALLY_INTERVAL != READ(c->now) / TALLY_INTERVAL)
		bpf_loop(cpu_count, close_next_tallies, NULL, 0);

	WRITE(c->now, now);
	WRITE(c->second, bpf_ktime_get_ns() / NS_PER_SECOND);

	if (READ(c->overflow) && now - READ(c->overflow) > OVERFLOW_TIME)
		WRITE(c->overflow, 0);
	if (READ(c->await) && (__s32)(now - READ(c->await)) >= 0)
		WRITE(c->await, 0);

	k->ticks++;
	estimate_some(k, c, now);
	update_pauses(now);
	check_handshakes(now);
	list_syn_acks(now);

	if (now - k->judged >= DEFENCE_INTERVAL) {
		update_defences(c);
		k->judged = now;
	}

	return sweep_slice(k, c, now);
}

static int on_timer(void *map, __u32 *key, struct timer_value *v)
{
	__u64 begin = bpf_ktime_get_ns();
	__u32 wait = tick(begin / NS_PER_MS);
	struct sweep *k = bpf_map_lookup_elem(&sweeps, key);
	__u64 took = bpf_ktime_get_ns() - begin;

	if (k && took > k->longest)
		k->longest = took;
	bpf_timer_start(&v->timer, wait * NS_PER_MS, 0);
	return 0;
}
