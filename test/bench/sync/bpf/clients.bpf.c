// SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause)
/* For BPF_PROG_TEST_RUN: each repeat hands a director the same TCP segment from the next port of a client. */
#include <linux/bpf.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

char _license[] SEC("license") = "Dual BSD/GPL";

#define SOURCE_PORT 34 /* its offset in the frame */

struct batch {
	__u8 frame[54];
	__u16 port; /* the next */
	__u16 end;  /* a run that a signal interrupts starts again, so its repeats may be too many */
};

struct batch batch;

struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} director SEC(".maps");

SEC("tc")
int send_segment(struct __sk_buff *skb)
{
	if (batch.port == batch.end)
		return BPF_DROP;
	*(__be16 *)&batch.frame[SOURCE_PORT] = bpf_htons(batch.port);
	batch.port++;
	if (!bpf_skb_store_bytes(skb, 0, batch.frame, sizeof(batch.frame), 0))
		bpf_tail_call(skb, &director, 0);
	return BPF_DROP;
}
