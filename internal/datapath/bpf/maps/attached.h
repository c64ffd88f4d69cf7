/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The attached interfaces and their hooks. No program reads this map. Commands need it, because a clsact filter has
 * no pin. */
#pragma once

#include "maps/maps.h"

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 4096);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, __u32);   /* interface index */
	__type(value, __u32); /* pins.Reason: XDP or TC, and why */
} doors SEC(".maps"); /* Go */
