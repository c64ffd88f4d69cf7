/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The devices that packets leave by. A hop names its device by a row of the map devices. */
#pragma once

#include "table/entry.h"

/* An interface has the first of its rows that was free. Every interface tries the low rows first, so a host with few
 * interfaces finds them at once. Then each has rows of its own to try, by a hash. device_rows.go does the same. */
#define LOW_ROWS 63
#define HASHED_TRIES 32
#define FIRST_HASHED_ROW 256 /* hand_over.h gives two of the rows below another meaning */

static __always_inline struct device *device_at(__u32 row)
{
	return bpf_map_lookup_elem(&devices, &row);
}

/* takes_row reports whether a row is the interface's. If may_take is set, it gives a free row to the interface. */
static __always_inline bool takes_row(__u32 row, __u32 ifindex, bool may_take)
{
	struct device *d = device_at(row);
	__u32 owner;

	if (!d)
		return false;
	owner = READ(d->ifindex);
	if (!owner && may_take)
		owner = __sync_val_compare_and_swap(&d->ifindex, 0, ifindex) ?: ifindex;
	return owner == ifindex;
}

static __always_inline __u32 search_rows(__u32 ifindex, bool may_take)
{
	for (__u32 row = 1; row <= LOW_ROWS; row++) {
		if (takes_row(row, ifindex, may_take))
			return row;
	}

	for (__u32 try = 0; try < HASHED_TRIES; try++) {
		__u32 row = FIRST_HASHED_ROW + mix(mix(0, ifindex), try) % (MAX_DEVICES - FIRST_HASHED_ROW);

		if (takes_row(row, ifindex, may_take))
			return row;
	}

	return 0;
}

/* device_row returns the row of an interface, taking a new one if it has none; 0 if all that it tries are taken. A
 * deleted interface leaves a free row, which may lie before the interface's own. */
__noinline __u32 device_row(__u32 ifindex)
{
	return search_rows(ifindex, false) ?: search_rows(ifindex, true);
}

/* interface_of_port returns the interface that a device's XDP program belongs to: the bond that the device is a port
 * of, or the device itself. It returns 0 if the device does not run drover_xdp. */
static __always_inline __u32 interface_of_port(__u32 ifindex)
{
	__u32 *interface = bpf_map_lookup_elem(&xdp_ports, &ifindex);

	return interface ? *interface : 0;
}

/* takes_tx reports whether XDP_TX works on a device with these flags. */
static __always_inline bool takes_tx(__u32 flags)
{
	return (flags & (DEVICE_TX | DEVICE_TX_PAUSED)) == DEVICE_TX;
}

/* sends_back reports whether XDP_TX sends the frame by a device with these flags. For a bond, the kernel then picks
 * the port, and redirects the frame if it came by another. */
static __always_inline bool sends_back(struct context *ctx, const struct device *d, __u32 flags)
{
	if (!takes_tx(flags))
		return false;
	if (d->ifindex == ingress_ifindex_of(ctx))
		return true;
	return flags & DEVICE_HAS_PORTS && d->ifindex == interface_of_port(ingress_ifindex_of(ctx));
}

/* takes_redirects reports whether XDP may redirect frames to a device with these flags. */
static __always_inline bool takes_redirects(__u32 flags)
{
	return (flags & (DEVICE_TAKES | DEVICE_TAKES_PAUSED)) == DEVICE_TAKES;
}
