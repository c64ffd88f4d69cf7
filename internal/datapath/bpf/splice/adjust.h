/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Translating the numbers of a splice between its two sides. The client's sequence numbers are the same on both. */
#pragma once

#include "splice/splice_state.h"

#define MAX_EDGES 8 /* four SACK blocks fill the options */
#define MAX_WINDOW 0xffff

/* rescale shifts a window left, or right if shift is negative. It never makes the window larger than it was meant. */
static __always_inline __u16 rescale(__u32 window, __s8 shift)
{
	if (shift < 0)
		return window >> (-shift & 15);
	window <<= shift & 15;
	return window < MAX_WINDOW ? window : MAX_WINDOW;
}

/* adjust_from_client translates a client's header into the server's numbers. */
__noinline int adjust_from_client(struct segment *h, const struct adjustment *a)
{
	if (!h || !a)
		return 0;

	set_window(h, rescale(bpf_ntohs(h->tcp.window), a->client_shift));
	if (!(flags_of(h) & TCP_ACK))
		return 0;

	add_at(h, ACK_AT, -a->seq);
	if (h->stamps)
		add_at(h, h->stamps + sizeof(__be32), -a->stamp);

	for (__u32 i = 0; i < MAX_EDGES && i < h->edges; i++)
		add_at(h, h->sack + i * sizeof(__be32), -a->seq);

	return 0;
}

/* adjust_from_server translates a server's header into the client's numbers. */
__noinline int adjust_from_server(struct segment *h, const struct adjustment *a)
{
	if (!h || !a)
		return 0;
	add_at(h, SEQ_AT, a->seq);
	set_window(h, rescale(bpf_ntohs(h->tcp.window), a->server_shift));
	if (h->stamps)
		add_at(h, h->stamps, a->stamp);
	return 0;
}
