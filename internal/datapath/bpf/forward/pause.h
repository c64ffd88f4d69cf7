/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Going round a driver that fails to send. A failure pauses that way of sending: XDP_TX gives way to a redirect, and a
 * redirect to TC. The timer ends the pause, and each further failure doubles it. XDP stays attached, so no link is reset.
 *
 * The pauses are kept in cards, and copied to the flags of the devices, which are all that a packet reads. */
#pragma once

#include "maps/card.h"
#include "forward/device.h"

#define FIRST_PAUSE 5000     /* ms: long enough for TCP to repeat the frame that was lost */
#define LONGEST_PAUSE 640000 /* ms; a failure this long after a pause gets FIRST_PAUSE again */
#define STALL_TIME 500       /* ms without a frame sent, after which a queue is stuck and not just full */
#define PAUSE_CHECK 250      /* ms between two looks at all devices */
#define STALL_MEMORY 10000   /* ms after which a drop no longer counts as the beginning of a stall */

#define EBUSY 16
#define ENOSPC 28
#define ENOBUFS 105

struct trouble {
	struct pause redirects; /* the last one of any card: they pause all devices */
	__u32 ongoing;          /* 1: a card may be paused or stalled */
	__u32 checked;          /* the timer: clock, ms */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct trouble);
} troubles SEC(".maps"); /* programs */

enum failure {
	FAILED_TX,          /* XDP_TX; drivers don't say why */
	FAILED_REDIRECT_TO, /* a redirect to the interface */
	FAILED_REDIRECT,    /* the interface's driver does not know XDP_REDIRECT */
};

/* What a driver did with some frames. */
struct sending {
	__u32 ifindex;
	__u32 failure; /* enum failure */
	__u32 error;   /* errno, or 0 */
	__u32 sent;
	__u32 dropped;
};

static __always_inline struct trouble *the_trouble(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&troubles, &zero);
}

static __always_inline bool is_paused(const struct pause *p, __u32 now)
{
	__u32 length = READ(p->length);

	return length && is_within(length, READ(p->began), now);
}

/* paused_flags returns the DEVICE_*_PAUSED flags that a device should have. card may be NULL. */
static __always_inline __u32 paused_flags(const struct card *card, const struct trouble *t, __u32 flags, __u32 now)
{
	__u32 paused = 0;

	if (card && is_paused(&card->tx, now))
		paused |= DEVICE_TX_PAUSED;
	if (is_paused(&t->redirects, now) || (card && is_paused(&card->redirects_to, now)))
		paused |= DEVICE_TAKES_PAUSED;

	/* A bond turns XDP_TX into redirects between its ports. */
	if (paused & DEVICE_TAKES_PAUSED && flags & DEVICE_HAS_PORTS)
		paused |= DEVICE_TX_PAUSED;

	return paused;
}

/* pause_device brings a device's flags in line with the pauses. */
__noinline int pause_device(__u32 row)
{
	const __u32 both = DEVICE_TX_PAUSED | DEVICE_TAKES_PAUSED;
	struct device *d = device_at(row);
	struct trouble *t = the_trouble();
	__u32 now = now_ms(), paused;
	struct card *card;

	if (!d || !t || !READ(d->ifindex))
		return 0;

	card = find_card(READ(d->ifindex));
	paused = paused_flags(card, t, READ(d->flags), now);
	if ((READ(d->flags) & both) != paused) {
		__sync_fetch_and_or(&d->flags, paused);
		__sync_fetch_and_and(&d->flags, ~both | paused);
	}

	if (card && !is_within(STALL_MEMORY, READ(card->stalled), now))
		WRITE(card->stalled, 0);
	if (paused || (card && READ(card->stalled)))
		WRITE_RELEASE(t->ongoing, 1); /* the timer that clears it must see the pause */

	return 0;
}

static long pause_next_device(__u32 row, void *unused)
{
	pause_device(row);
	return 0;
}

/* update_pauses is the timer's part: it ends the pauses that are over. */
static __always_inline void update_pauses(__u32 now)
{
	struct trouble *t = the_trouble();

	if (!t || !READ(t->ongoing) || now - t->checked < PAUSE_CHECK)
		return;
	t->checked = now;
	__sync_lock_test_and_set(&t->ongoing, 0);
	bpf_loop(MAX_DEVICES, pause_next_device, NULL, 0);
}

/* begin_pause returns false if the pause has begun already: frames that were on their way fail too. */
static __always_inline bool begin_pause(struct pause *p, __u32 error, __u32 now)
{
	__u32 length = READ(p->length);

	if (is_paused(p, now))
		return false;

	if (!length || !is_within(length + LONGEST_PAUSE, READ(p->began), now))
		length = FIRST_PAUSE;
	else if (length < LONGEST_PAUSE)
		length *= 2;

	WRITE(p->error, error);
	WRITE(p->length, length);
	WRITE(p->began, now);
	return true;
}

static __always_inline bool is_full_queue(__u32 error)
{
	return !error || error == ENOSPC || error == ENOBUFS || error == EBUSY;
}

/* is_stuck reports whether a queue that seems full has taken no frame for STALL_TIME. */
static __always_inline bool is_stuck(struct card *card, const struct sending *s, __u32 now)
{
	__u32 stalled = READ(card->stalled);

	if (s->sent)
		return false;
	if (!stalled)
		WRITE(card->stalled, now ?: 1);
	return stalled && !is_within(STALL_TIME, stalled, now);
}

/* pause_for returns the pause that dropped frames call for, or NULL if a queue was only full. */
static __always_inline struct pause *pause_for(struct card *card, const struct sending *s, __u32 now)
{
	if (s->failure == FAILED_TX)
		return &card->tx; /* the redirects that take its place will show whether the queue is only full */
	if (s->failure == FAILED_REDIRECT)
		return &card->redirects;
	if (is_full_queue(s->error) && !is_stuck(card, s, now))
		return NULL;

	WRITE(card->stalled, 0);
	return &card->redirects_to;
}

/* judge_sending is called for all frames that XDP redirects, and for each XDP_TX that fails. */
static __always_inline void judge_sending(const struct sending *s)
{
	struct trouble *t = the_trouble();
	struct control *k = control();
	struct pause *pause;
	struct card *card;
	__u32 ifindex;

	if (!t || !k || (!s->dropped && !READ(t->ongoing)))
		return;
	ifindex = interface_of_port(s->ifindex) ?: s->ifindex;
	card = s->dropped ? card_of(ifindex) : find_card(ifindex);
	if (!card)
		return;

	if (s->sent && READ(card->stalled))
		WRITE(card->stalled, 0);
	if (!s->dropped)
		return;

	pause = pause_for(card, s, READ(k->now));
	WRITE(t->ongoing, 1);

	if (!pause || !begin_pause(pause, s->error, READ(k->now)))
		return;

	if (s->failure == FAILED_REDIRECT)
		t->redirects = *pause;

	bpf_loop(MAX_DEVICES, pause_next_device, NULL, 0);
	__sync_fetch_and_add(&k->changes, 1); /* closes the lanes */
}
