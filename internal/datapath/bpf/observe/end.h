/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The last step for every packet. Drops and refusals go into the flight recorder, a ring that outlives all
 * processes. A watcher (drover trace or capture) gets events while its lease in control.watch_until lasts. */
#pragma once

#include "forward/leave.h"
#include "hook/receipt.h"
#include "hook/stages.h"
#include "schedule/batch.h"

#define NOTES_PER_SECOND 64    /* per outcome and CPU; the excess is only counted */
#define EVENTS_PER_SECOND 5000 /* on each CPU */

/* The ring of the flight recorder. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, NOTES);
	__type(key, __u32);
	__type(value, struct note);
} notes SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct recorder);
} recorders SEC(".maps"); /* programs */

struct second {
	__u32 second;
	__u32 count;
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, OUTCOME_ROWS + 1); /* the last row is for events */
	__type(key, __u32);
	__type(value, struct second);
} note_rates SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 1 << 20);
} events SEC(".maps"); /* programs; the watcher reads it */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct watch);
} watches SEC(".maps"); /* Go: what to watch for; seen and hidden: programs */

static __always_inline bool within_limit(__u32 row, __u32 most, __u32 second)
{
	struct second *s = bpf_map_lookup_elem(&note_rates, &row);

	if (!s)
		return false;
	if (s->second != second) {
		s->second = second;
		s->count = 0;
	}
	return s->count++ < most;
}

/* count_skipped counts a packet that the flight recorder has no room for. In a flood, all CPUs do so for each packet. */
static __always_inline void count_skipped(void)
{
	struct batches *own = own_batches();

	if (own)
		own->skipped++;
}

/* skip_note counts a packet as skipped if its outcome has used up this second's notes. It reports whether it did. */
static __always_inline bool skip_note(__u32 outcome, const struct control *k)
{
	struct second *s = bpf_map_lookup_elem(&note_rates, &outcome);

	if (!s || s->second != READ(k->now) / 1000 || s->count < NOTES_PER_SECOND)
		return false;

	count_skipped();
	return true;
}

/* fill_note records a packet and the state of its connection. */
static __always_inline void fill_note(struct note *n, const struct packet *p, __u32 outcome, __u32 ifindex,
				      const struct control *k)
{
	struct packet t = {};
	struct conn *c;
	__u32 slot;

	t.source = p->source;
	t.destination = p->destination;
	t.sport = p->sport;
	t.dport = p->dport;
	t.protocol = p->protocol;
	t.family = p->family;
	hash_packet(&t);
	c = find(&t, &slot);
	n->source = p->source;
	n->destination = p->destination;
	n->sport = p->sport;
	n->dport = p->dport;
	n->protocol = p->protocol;
	n->family = p->family;
	n->outcome = outcome;
	n->event = p->event;
	n->ifindex = ifindex;
	n->at = READ(k->now);
	n->mark = p->mark;
	n->server = c ? READ(c->dest) : 0;
	n->state = c ? (__u32)READ(c->state) & 0xffff : 0;

	if (c && slot & SLOT_REVERSE)
		n->state |= NOTE_REPLY;
}

/* note_packet writes into the ring of the flight recorder. */
__noinline int note_packet(const struct packet *p, __u32 outcome, __u32 ifindex)
{
	struct control *k = control();
	struct recorder *r;
	__u32 zero = 0, at;
	struct note *n;

	if (!p || !k)
		return 0;

	r = bpf_map_lookup_elem(&recorders, &zero);
	if (!r)
		return 0;

	if (!within_limit(outcome % OUTCOME_ROWS, NOTES_PER_SECOND, READ(k->now) / 1000)) {
		count_skipped();
		return 0;
	}

	at = __sync_fetch_and_add(&r->written, 1) % NOTES;
	n = bpf_map_lookup_elem(&notes, &at);
	if (n)
		fill_note(n, p, outcome, ifindex, k);

	return 0;
}

static __always_inline bool one_of(const union addr *a, const union addr *mask, const union addr *want)
{
	return (a->half[0] & mask->half[0]) == want->half[0] && (a->half[1] & mask->half[1]) == want->half[1];
}

/* is_watched compares a packet with the filter: in either direction. */
static __always_inline bool is_watched(const struct watch *w, const struct packet *p, __u32 outcome,
				       __u32 ifindex)
{
	if ((w->protocol && w->protocol != p->protocol) || (w->ifindex && w->ifindex != ifindex))
		return false;
	if (w->port && w->port != p->sport && w->port != p->dport)
		return false;
	if (outcome != OUTCOMES && !(w->outcomes >> (outcome & 63) & 1))
		return false;
	return one_of(&p->source, &w->mask, &w->addr) || one_of(&p->destination, &w->mask, &w->addr);
}

/* show_as_sent rewrites the captured copy of a frame that XDP hands to TC, so that it shows the MACs that TC will
 * set. */
static __always_inline void show_as_sent(void *frame)
{
	struct device *d = device_at(handed_row(frame));
	__u64 to = mac_word(frame);
	__u64 from = d ? READ(d->mac) : 0;

	put_macs(frame, is_question(to) ? expected_mac(ticket_of(to)) : to, from);
}

/* emit_event sends the watcher an event for a packet, with the start of the frame if it asked for that. The outcome
 * OUTCOMES means the packet as it arrived. */
__noinline int emit_event(struct context *ctx, const struct packet *p, __u32 outcome)
{
	struct control *k = control();
	struct event *e;
	struct watch *w;
	__u32 zero = 0;
	__u32 length;

	if (!p || !k)
		return 0;

	w = bpf_map_lookup_elem(&watches, &zero);
	if (!w || !is_watched(w, p, outcome, p->in))
		return 0;
	if ((__s32)(READ(k->watch_until) - READ(k->now)) < 0)
		return 0;

	e = within_limit(OUTCOME_ROWS, EVENTS_PER_SECOND, READ(k->now) / 1000) ?
		    bpf_ringbuf_reserve(&events, sizeof(*e), 0) : NULL;
	if (!e) {
		__sync_fetch_and_add(&w->hidden, 1);
		return 0;
	}

	fill_note(&e->note, p, outcome, p->in, k);
	length = frame_length(ctx);
	e->at = bpf_ktime_get_ns();
	e->length = length;
	e->kept = 0;

	if (w->snap) {
		if (length > w->snap)
			length = w->snap;
		if (length > sizeof(e->frame))
			length = sizeof(e->frame);
		MERGE(length);
		if (length) {
			length = ((length - 1) & (sizeof(e->frame) - 1)) + 1;
			if (!read_frame(ctx, 0, e->frame, length))
				e->kept = length;
		}
	}

	if (!AT_TC && e->kept >= ETH_HLEN && is_handed_over(e->frame))
		show_as_sent(e->frame);

	bpf_ringbuf_submit(e, 0);
	return 1;
}

static __always_inline bool watching(const struct control *k, __u32 what)
{
	return k && READ(k->watch) & what;
}

/* begin emits the capture event for an arriving packet. */
static __always_inline void begin(struct context *ctx, const struct packet *p)
{
	if (watching(control(), WATCH_CAPTURE))
		emit_event(ctx, p, OUTCOMES);
}

/* is_recorded reports whether the flight recorder keeps packets with this result. */
static __always_inline bool is_recorded(int verdict, __u32 outcome)
{
	if (outcome == OUTCOME_HOLD_FRAGMENT || outcome == OUTCOME_HOLD_REPLAY)
		return false;
	return verdict == XDP_DROP || outcome == OUTCOME_ANSWER_UNREACHABLE ||
	       outcome == OUTCOME_FORWARD_STATELESS || outcome == OUTCOME_PASS_NO_CONN;
}

/* record reports a packet's result to the flight recorder and the watcher. It is a separate stage, so that the
 * verifier checks it once and not in every program. */
static __always_inline void record(struct context *ctx, const struct packet *p, int finished)
{
	if (is_recorded(finished & 0xff, finished >> 8))
		note_packet(p, finished >> 8, p->in);
	if (watching(control(), WATCH_TRACE | WATCH_CAPTURE))
		emit_event(ctx, p, finished >> 8);
}

/* is_for_host reports whether an outcome is one of OUTCOME_PASS_*. */
static __always_inline bool is_for_host(__u32 outcome)
{
	return outcome <= OUTCOME_PASS_STANDBY;
}

/* end turns the result of finish into the kernel's verdict, and records it if needed. p is the packet as it arrived. */
static __always_inline int end(struct context *ctx, const struct packet *p, int finished)
{
	int verdict = finished & 0xff;
	struct scratch *s;

	if (is_for_host(finished >> 8))
		issue_receipt(ctx, finished >> 8 != OUTCOME_PASS_MALFORMED);
	if (!is_recorded(verdict, finished >> 8) && !watching(control(), WATCH_TRACE | WATCH_CAPTURE))
		return verdict_of(verdict);

	s = scratch();
	if (s) {
		s->packet = *p;
		s->finished = finished;
		jump(ctx, STAGE_RECORD);
	}

	return verdict_of(verdict);
}
