/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* TCP and SCTP packets that have no connection and can't open one. If a peer director may still sync the connection,
 * the packet is dropped, and its sender repeats it. A table remembers since when, so that the wait has an end.
 * See docs/design/routing.md#ecmp. */
#pragma once

#include "hook/stages.h"
#include "table/table.h"

#define SYNC_WAIT 2000     /* ms that a sender waits; sync takes about 100 */
#define LONGEST_WAIT 60000 /* ms, while sync is known to lack connections */
#define NEWS_TIME 3000     /* ms for which sync_news holds */
#define WAITER_TIME 8000   /* ms for which a sender keeps its row at least: it must send again meanwhile */
#define WAITER_SETS 4096
#define SET_WAITERS 7

/* A cache line of senders. A new one replaces the oldest. */
struct waiter_set {
	struct {
		__u32 tag;   /* 0: free */
		__u32 since; /* clock, ms */
	} row[SET_WAITERS];
	__u64 oldest;
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, WAITER_SETS);
	__type(key, __u32);
	__type(value, struct waiter_set);
} waiters SEC(".maps"); /* programs */

struct sync_news {
	__u32 behind; /* Go: clock, ms, when sync last lacked some of the peers' connections */
	__u32 moved;  /* programs: clock, ms, when a peer's connection last had its first packet here */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct sync_news);
} sync_news SEC(".maps");

static __always_inline struct sync_news *the_news(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&sync_news, &zero);
}

/* note_moved records that the routers move connections to this director. */
__noinline int note_moved(void)
{
	struct sync_news *news = the_news();
	__u32 now = now_ms();

	if (news && READ(news->moved) != now)
		WRITE(news->moved, now);
	return 0;
}

/* waiter_hash tells connections with the same tuple apart, by SCTP's tag or the upper bits of TCP's ACK number. */
static __always_inline __u64 waiter_hash(struct context *ctx, const struct packet *p)
{
	__be32 header[3] = {};

	read_frame(ctx, p->transport, header, sizeof(header));
	return mix(p->hash, p->protocol == IPPROTO_TCP ? bpf_ntohl(header[2]) >> 20 : header[1]);
}

/* waits_for_sync reports whether sync may yet deliver the packet's connection.
 *
 * A flood leaves no row for a sender. That one waits only while sync is behind or connections move here. Forged packets
 * can feign neither, so they can't keep a client from its reset. */
__noinline int waits_for_sync(struct context *ctx, const struct packet *p)
{
	struct sync_news *news = the_news();
	struct control *k = control();
	__u32 now, number, tag;
	struct waiter_set *set;
	__u64 hash, at;
	bool behind;

	if (!p || !k || !news)
		return true;

	hash = waiter_hash(ctx, p);
	number = hash % WAITER_SETS;
	tag = hash >> 32 | 1;
	set = bpf_map_lookup_elem(&waiters, &number);
	if (!set)
		return true;

	now = READ(k->now);
	behind = READ(k->await) || is_within(NEWS_TIME, READ(news->behind), now);

	for (int i = 0; i < SET_WAITERS; i++) {
		if (READ_ACQUIRE(set->row[i].tag) == tag)
			return is_within(behind ? LONGEST_WAIT : SYNC_WAIT, READ(set->row[i].since), now);
	}

	at = READ(set->oldest);
	if (at >= SET_WAITERS)
		at = 0;
	if (READ_ACQUIRE(set->row[at].tag) && is_within(WAITER_TIME, READ(set->row[at].since), now))
		return behind || is_within(NEWS_TIME, READ(news->moved), now);

	WRITE(set->oldest, at + 1);
	WRITE(set->row[at].since, now);
	__sync_lock_test_and_set(&set->row[at].tag, tag);
	return true;
}

/* no_connection ends a packet of s's service that has no connection and can't open one. The host resets it. But the host
 * may lack an announced VIP, so we do that there, without a rate limit that a flood could use up. */
static __always_inline int no_connection(struct context *ctx, const struct scratch *s, const struct control *k)
{
	const struct packet *p = &s->packet;
	bool announced = s->service.flags & SERVICE_ECMP;

	if ((announced || READ(k->await)) && (p->flags & (PACKET_RST | PACKET_QUOTED) || waits_for_sync(ctx, p)))
		return finish(OUTCOME_DROP_AWAIT, XDP_DROP);
	if (announced && p->protocol == IPPROTO_TCP)
		return tail_call(ctx, STAGE_RESET);
	return finish(OUTCOME_PASS_NO_CONN, XDP_PASS);
}
