/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A plain frame is what the short path handles: UDP or TCP without IP options, not a fragment, and with TTL to
 * spare. Its fields are at fixed offsets, so they are compared in place. */
#pragma once

#include "packet/parse.h"
#include "table/table.h"

/* Family and protocol are constants: each pair gets code of its own. */
struct plain {
	void *data;
	__u8 family;
	__u8 protocol;
};

enum side { SOURCE, DESTINATION };

static __always_inline __u32 ip_header(struct plain f)
{
	return f.family == FAMILY_V4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr);
}

static __always_inline __be16 *plain_ports(struct plain f)
{
	return f.data + ETH_HLEN + ip_header(f);
}

static __always_inline void *plain_addr(struct plain f, enum side side)
{
	if (f.family == FAMILY_V4)
		return f.data + ETH_HLEN + offsetof(struct iphdr, saddr) + side * sizeof(__be32);
	return f.data + ETH_HLEN + offsetof(struct ipv6hdr, saddr) + side * sizeof(struct in6_addr);
}

/* plain_length returns the bytes of the IP packet. */
static __always_inline __u32 plain_length(struct plain f)
{
	struct ipv6hdr *v6 = f.data + ETH_HLEN;
	struct iphdr *v4 = f.data + ETH_HLEN;

	return f.family == FAMILY_V4 ? bpf_ntohs(v4->tot_len) : bpf_ntohs(v6->payload_len) + sizeof(*v6);
}

static __always_inline bool is_plain(struct context *ctx, struct plain f, void *end)
{
	__u32 headers = ip_header(f) + (f.protocol == IPPROTO_TCP ? sizeof(struct tcphdr) : sizeof(struct udphdr));
	struct ipv6hdr *v6 = f.data + ETH_HLEN;
	struct iphdr *v4 = f.data + ETH_HLEN;

	if (f.data + ETH_HLEN + headers > end)
		return false;
	if (f.family == FAMILY_V4 && (*(__u8 *)v4 != V4_WITHOUT_OPTIONS || v4->ttl <= 1 ||
				      v4->frag_off & bpf_htons(IP_MORE_FRAGMENTS | IP_OFFSET)))
		return false;
	if (f.family == FAMILY_V6 && (v6->version != 6 || v6->hop_limit <= 1))
		return false;

	return plain_length(f) >= headers &&
	       ETH_HLEN + plain_length(f) <= (AT_TC ? frame_length(ctx) : (__u64)(end - f.data));
}

/* plain_flags returns the TCP flags that matter for a connection's state. */
static __always_inline __u8 plain_flags(struct plain f)
{
	return ((__u8 *)plain_ports(f))[TCP_FLAGS_OFFSET] & (TCP_RST | TCP_SYN | TCP_FIN | TCP_ACK);
}

/* is_v4_frame and shows_headers are for functions whose caller has found a plain TCP frame. The verifier has to see
 * the bounds again. */
static __always_inline bool is_v4_frame(struct context *ctx)
{
	void *data = (void *)(long)ctx->data;

	return data + ETH_HLEN <= (void *)(long)ctx->data_end && *(pair16 *)(data + 2 * ETH_ALEN) == bpf_htons(ETH_P_IP);
}

static __always_inline bool shows_headers(struct context *ctx, struct plain f)
{
	return f.data + ETH_HLEN + ip_header(f) + sizeof(struct tcphdr) <= (void *)(long)ctx->data_end;
}

static __always_inline bool has_addr(struct plain f, enum side side, const union addr *a)
{
	if (f.family == FAMILY_V4)
		return *(pair32 *)plain_addr(f, side) == a->word[3];
	return same_addr(plain_addr(f, side), a);
}

static __always_inline bool has_kind(struct plain f, const struct conn *c)
{
	return KIND(c) == (f.protocol | f.family << 8);
}

/* plain_hash returns the client_hash of one side of the frame. */
static __always_inline __u64 plain_hash(struct plain f, enum side side)
{
	const union addr *a = plain_addr(f, side);
	__be16 port = plain_ports(f)[side];

	return f.family == FAMILY_V4 ? client_hash4(a->word[0], port) : client_hash6(a->half[0], a->half[1], port);
}

/* conn_of_client returns the entry that probably has the connection, if that side of the frame is its client. */
static __always_inline struct conn *conn_of_client(struct plain f, enum side side, __u32 *index, const struct control *k)
{
	return likely_conn(plain_hash(f, side), plain_ports(f)[side], index, k);
}

/* plain_packet builds just the fields that the short path passes on. The compiler keeps them out of memory. */
static __always_inline struct packet plain_packet(struct plain f)
{
	struct packet p = {
		.sport = plain_ports(f)[SOURCE],
		.dport = plain_ports(f)[DESTINATION],
		.family = f.family,
		.protocol = f.protocol,
		.transport = ETH_HLEN + ip_header(f),
		.length = plain_length(f),
	};

	if (f.family == FAMILY_V4) {
		set_v4(&p.source, *(pair32 *)plain_addr(f, SOURCE));
		set_v4(&p.destination, *(pair32 *)plain_addr(f, DESTINATION));
	} else {
		set_v6(&p.source, plain_addr(f, SOURCE));
		set_v6(&p.destination, plain_addr(f, DESTINATION));
	}

	return p;
}
