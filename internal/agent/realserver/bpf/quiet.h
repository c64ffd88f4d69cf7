/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Quiet ports. A closed port answers a SYN with a reset, which does not pass the director. We drop that reset on its
 * way out, so the client repeats its SYN, and the director can pick another server. The SYN itself can't be judged:
 * netfilter may still send it to a container, so a port without a listener need not be closed. */
#pragma once

#include "egress.h"

/* The low bits in the sequence number of the doctor's SYNs, which must see the reset: Mark and MarkMask in
 * internal/doctor/probe. */
#define PROBE_MARK 0xd0c70
#define PROBE_MARK_MASK 0xfffff

/* The longest frame of a TCP segment without data: both headers have at most 60 bytes. */
#define MAX_EMPTY_SEGMENT (ETH_HLEN + 60 + 60)

/* refuses_client reports whether a segment is the answer of a closed port to a client's SYN: <SEQ=0><CTL=RST,ACK>
 * (RFC 9293, Section 3.10.7.1). The answer to any later segment has no ACK flag. It must arrive, because that client
 * believes that it is connected, and repeats no SYN. */
static __always_inline bool refuses_client(const struct tcphdr *tcp)
{
	return tcp->rst && tcp->ack && tcp->seq == 0 && ((bpf_ntohl(tcp->ack_seq) - 1) & PROBE_MARK_MASK) != PROBE_MARK;
}

/* is_quiet_refusal reports whether a packet refuses a client of a VIP's quiet port, and counts it if so. */
static __always_inline bool is_quiet_refusal(struct __sk_buff *skb)
{
	union addr from = {};
	struct tcphdr tcp;
	__u32 at, zero = 0;
	__u64 *count;
	__u16 port;

	if (skb->len > MAX_EMPTY_SEGMENT)
		return false;

	at = find_tcp(skb, &from);
	if (!at || bpf_skb_load_bytes(skb, at, &tcp, sizeof(tcp)) || !refuses_client(&tcp))
		return false;

	port = bpf_ntohs(tcp.source);
	if (!bpf_map_lookup_elem(&quiet, &port) || !bpf_map_lookup_elem(&vips, &from))
		return false;

	count = bpf_map_lookup_elem(&quieted, &zero);
	if (count)
		++*count;

	return true;
}
