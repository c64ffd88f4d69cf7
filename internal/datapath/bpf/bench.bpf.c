// SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause)
/* For benchmarks: a generator that writes packets of many flows in place and tail-calls the program under test, and
 * three baselines: an empty program, a bare redirect, and one cold cache line. */
#include <stdbool.h>

#include <linux/bpf.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

char _license[] SEC("license") = "Dual BSD/GPL";

/* A load that spans two stores just made has to wait for them, which never happens to a packet from a network
 * card. So the generator writes words of 8 bytes, placed so that the addresses and the ports begin one. */
#define FIRST4 2 /* byte of the first word */
#define WORDS4 7
#define FIRST6 6
#define WORDS6 9

struct flows {
	__u64 head;          /* bytes 0 to 7 of the frame */
	__u64 words[WORDS6]; /* the frame; the client's port, and the last 32 bits of its address, are 0 */
	__u32 length;        /* of the frame */
	__u32 count;
	__u32 stride; /* coprime with count; sets the order of the flows */
	__u32 next;
	__u32 client; /* the last 32 bits of the first client's address, host byte order */
	__u32 spread; /* between the addresses of two flows; 0: as few addresses as possible */
	bool ipv6;
	bool reply;  /* the client is the destination */
	bool tunnel; /* the program under test puts a header in front */
	bool answer; /* it turns the frame into an answer of another length */
	__u16 port; /* of the first flow, host byte order */
	__u16 pad2;
};

struct flows flows;

struct targets {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
};

struct targets xdp_target SEC(".maps");
struct targets tc_target SEC(".maps");

static __always_inline __u32 next_flow(void)
{
	__u64 flow = flows.next;
	__s64 next = flow + flows.stride - flows.count;
	__s64 sign = next >> 63;

	asm volatile("" : "+r"(sign)); /* or clang makes a branch, which the CPU can't predict */
	flows.next = next + (sign & flows.count);
	return flow;
}

/* write_words writes a frame, ORing client into word client_word and port into word port_word. */
static __always_inline bool write_words(void *data, void *end, int first, int count, int client_word, __u64 client,
					int port_word, __u64 port)
{
	volatile __u64 *word = data + first;

	if ((void *)(word + count) > end)
		return false;
#pragma unroll
	for (int i = 0; i < count; i++)
		word[i] = flows.words[i] | (i == client_word ? client : 0) | (i == port_word ? port : 0);
	*(volatile __u64 *)data = flows.head;
	return true;
}

static __always_inline bool write_frame(void *data, void *end)
{
	__u32 flow = next_flow();
	__u64 client = bpf_htonl(flows.client + (flow >> 15) + flow * flows.spread);
	__u64 port = bpf_htons(flows.port + (flow & 0x7fff));

	if (flows.ipv6 && flows.reply)
		return write_words(data, end, FIRST6, WORDS6, 5, client << 32, 6, port << 16);
	if (flows.ipv6)
		return write_words(data, end, FIRST6, WORDS6, 3, client << 32, 6, port);
	if (flows.reply)
		return write_words(data, end, FIRST4, WORDS4, 3, client << 32, 4, port << 16);

	return write_words(data, end, FIRST4, WORDS4, 3, client, 4, port);
}

SEC("xdp.frags")
int xdp_generate(struct xdp_md *ctx)
{
	/* Each repeat of a run gets the frame as the last one left it. The call is made in front of the floor too,
	 * so that its cost counts as the generator's. */
	if (flows.tunnel && bpf_xdp_adjust_head(ctx, ctx->data_end - ctx->data - flows.length))
		return XDP_ABORTED;
	if (flows.answer && bpf_xdp_adjust_tail(ctx, flows.length - (ctx->data_end - ctx->data)))
		return XDP_ABORTED;
	if (write_frame((void *)(long)ctx->data, (void *)(long)ctx->data_end))
		bpf_tail_call(ctx, &xdp_target, 0);
	return XDP_ABORTED;
}

SEC("tc")
int tc_generate(struct __sk_buff *skb)
{
	if (write_frame((void *)(long)skb->data, (void *)(long)skb->data_end))
		bpf_tail_call(skb, &tc_target, 0);
	return BPF_DROP;
}

SEC("xdp.frags")
int xdp_floor(struct xdp_md *ctx)
{
	return XDP_TX;
}

/* The minimum cost of forwarding through another device. */
SEC("xdp.frags")
int only_redirect(struct xdp_md *ctx)
{
	return bpf_redirect(ctx->ingress_ifindex, 0);
}

SEC("tc")
int tc_floor(struct __sk_buff *skb)
{
	return BPF_OK;
}

/* The same size as the connection table, and also mmapable, which determines its page size. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1); /* set by Go */
	__type(key, __u32);
	__type(value, __u64[8]);
} lines SEC(".maps");

const volatile __u32 line_count = 1;
__u64 last_line; /* always 0 */

/* Reads one cache line per flow. The address depends on the previous read, because in so short a program the CPU
 * would otherwise overlap several misses. */
SEC("xdp.frags")
int read_line(struct xdp_md *ctx)
{
	__u64 hash = (flows.next + last_line) * 0x9e3779b97f4a7c15ull;
	__u32 index = ((hash >> 32) * line_count) >> 32;
	__u64 *line = bpf_map_lookup_elem(&lines, &index);

	if (line)
		last_line = *line;
	return XDP_TX;
}
