/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* How XDP hands a finished frame to TC, which can send it anywhere: by a bridge, a VLAN or a tunnel device, into lo,
 * or to a neighbour whose MAC the kernel has to ask for.
 *
 * XDP passes the frame with a note in place of its source MAC, and take_from_xdp reads the note at the same
 * interface. Not every driver has room for metadata, where such a note would belong. */
#pragma once

#include "table/table.h"

/* The row of the device to leave by has its lowest byte in row. Its other bits flip the highest bits of mark, so a frame
 * from the programs of 0.4.0, which have 64 rows, means the same during an upgrade. */
struct handed {
	__u32 mark;
	__u8 row;
	__u8 serial; /* varies, because GRO merges no frames whose MACs differ */
};

#define HIGH_ROW_BITS 5
_Static_assert(MAX_DEVICES <= 1 << (8 + HIGH_ROW_BITS), "a note has no room for a row");

/* Rows that no device gets. */
#define ROW_LO 0
#define ROW_CUT 0xfe   /* the frame has a carrier: fragment/cut.h */
#define ROW_ENTRY 0xff /* the frame is not finished: TC sends it down its own path */

#define MAC_GROUP 0x1 /* the bit of multicast addresses, which no sender has */

/* handed_mark is random for each load, and an upgrade keeps it. XDP drops frames that arrive with it. */
static __always_inline __u32 handed_mark(void)
{
	return (__u32)mix(hash_seed, 0) | MAC_GROUP;
}

static __always_inline struct handed *note_in(void *frame)
{
	return frame + ETH_ALEN;
}

static __always_inline bool is_handed_over(void *frame)
{
	return !((note_in(frame)->mark ^ handed_mark()) << HIGH_ROW_BITS);
}

static __always_inline __u32 handed_row(void *frame)
{
	__u32 high = (note_in(frame)->mark ^ handed_mark()) >> (32 - HIGH_ROW_BITS);

	return high << 8 | note_in(frame)->row;
}

static __always_inline int hand_over(void *frame, __u32 row, __u8 serial)
{
	struct handed *note = note_in(frame);

	note->mark = handed_mark() ^ (row >> 8) << (32 - HIGH_ROW_BITS);
	note->row = row;
	note->serial = serial;
	return XDP_PASS;
}
