/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* What an interface's driver was seen to do wrong with XDP. */
#pragma once

#include "maps/maps.h"

/* A time in which XDP does not send in one way, because that has failed. */
struct pause {
	__u32 began;  /* clock, ms */
	__u32 length; /* ms; 0: there never was a pause */
	__u32 error;  /* errno; 0: the driver gave none */
};

struct card {
	struct pause tx;           /* of XDP_TX */
	struct pause redirects_to; /* of redirects to this interface */
	struct pause redirects;    /* of all redirects, because this interface's driver carries none out */
	__u32 stalled;             /* clock, ms, since when the driver has dropped all redirected frames; 0: it has not */
	__u32 missed;              /* clock, ms, when TC last took a frame that XDP had not parsed; 0: never */
};

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 1024);
	__type(key, __u32); /* interface index; of a bond, not of its ports */
	__type(value, struct card);
} cards SEC(".maps"); /* programs; Go deletes those of interfaces that are gone */

static __always_inline struct card *find_card(__u32 ifindex)
{
	return bpf_map_lookup_elem(&cards, &ifindex);
}

/* card_of is find_card, but adds a missing entry. It returns NULL if the map is full. */
static __always_inline struct card *card_of(__u32 ifindex)
{
	struct card *card = find_card(ifindex);
	struct card faultless = {};

	if (card)
		return card;
	bpf_map_update_elem(&cards, &ifindex, &faultless, BPF_NOEXIST);
	return find_card(ifindex);
}
