/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The hook that a packet comes in by. The steps of its path know it only through this file. */
#pragma once

#include "addr.h"

#define context xdp_md
#define DOOR "xdp.frags"

static __always_inline __u64 frame_length(struct context *ctx)
{
	return bpf_xdp_get_buff_len(ctx);
}

static __always_inline long read_frame(struct context *ctx, __u32 at, void *to, __u32 length)
{
	return bpf_xdp_load_bytes(ctx, at, to, length);
}
