/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The XDP variant of the hook functions. Include hook.h instead; hook_tc.h documents them. */
#pragma once

#define AT_TC false
#define context xdp_md
#define HOOK_SECTION "xdp.frags"
#define ENTRY drover_xdp

static __always_inline int verdict_of(int verdict)
{
	return verdict;
}

static __always_inline __u32 ingress_ifindex_of(struct context *ctx)
{
	return ctx->ingress_ifindex;
}

static __always_inline bool has_tag(struct context *ctx)
{
	return false;
}

static __always_inline bool is_for_other_host(struct context *ctx)
{
	return false;
}

static __always_inline __u32 segment_size(struct context *ctx)
{
	return 0;
}

static __always_inline __u32 socket_mark(struct context *ctx)
{
	return 0;
}

static __always_inline __u64 frame_length(struct context *ctx)
{
	return bpf_xdp_get_buff_len(ctx);
}

static __always_inline long read_frame(struct context *ctx, __u32 at, void *to, __u32 length)
{
	return bpf_xdp_load_bytes(ctx, at, to, length);
}

static __always_inline long write_frame(struct context *ctx, __u32 at, void *from, __u32 length)
{
	return bpf_xdp_store_bytes(ctx, at, from, length);
}

static __always_inline long set_length(struct context *ctx, __u32 length)
{
	return bpf_xdp_adjust_tail(ctx, (int)length - (int)frame_length(ctx));
}
