/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Where the maps come from. */
#pragma once

#include "maps/outcomes.h"
#include "maps/types.h"

/* What a later version needs to know about this load. The layout of its 32 bytes never changes.
 *
 * The zero-length arrays put types into the map's BTF, which "drover datapath upgrade" compares. They show what the
 * other maps' types don't: what chunks contain, what enum values mean, and how this version uses the padding in maps
 * that an older one created. Each version creates this map anew. */
struct origin {
	struct block_head block_head[0];
	struct minima minima[0];
	struct service service[0];
	struct dest dest[0];
	struct pool pool[0];
	struct control control[0];
	enum tune tune[0];
	enum scheduler scheduler[0];
	enum life life[0];
	enum tag tag[0];
	enum outcome outcome[0];
	__u64 hash_seed;
	__u64 object; /* the beginning of the SHA-256 of the object; 0: an upgrade is going on */
	__u32 format; /* stateFormat in origin.go */
	__u32 pad[3];
};
