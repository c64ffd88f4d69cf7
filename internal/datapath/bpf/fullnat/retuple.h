/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Replacing both addresses and both ports of a packet, for FULLNAT. */
#pragma once

#include "fullnat/binding.h"
#include "packet/parse.h"
#include "forward/rewrite.h"

/* What a packet's tuple becomes. */
struct tuple {
	const union addr *source;
	const union addr *destination;
	__u32 ports; /* both, as on the wire */
};

/* tuple_to_server is the tuple of a client's packet, as it leaves. */
static __always_inline struct tuple tuple_to_server(const struct binding *b, const union addr *server, __be16 port)
{
	return (struct tuple){ &b->addr, server, b->port | (__u32)port << 16 };
}

static __always_inline struct tuple tuple_to_client(const struct conn *c)
{
	return (struct tuple){ &c->vaddr, &c->client, c->vport | (__u32)c->cport << 16 };
}

/* put_addrs rewrites both addresses, and sets *gain to the change for the TCP or UDP checksum. */
static __always_inline bool put_addrs(struct context *ctx, const struct packet *p, struct tuple to, __u64 *gain)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;

	if (p->family == FAMILY_V4) {
		struct iphdr *ip = data + ETH_HLEN;

		if ((void *)(ip + 1) > end)
			return false;
		*gain = replaced32(ip->saddr, to.source->word[3]) + replaced32(ip->daddr, to.destination->word[3]);
		ip->saddr = to.source->word[3];
		ip->daddr = to.destination->word[3];
		ip->check = adjusted(ip->check, *gain);
	} else {
		union addr *at = data + ETH_HLEN + offsetof(struct ipv6hdr, saddr);

		if ((void *)(at + 2) > end)
			return false;
		*gain = replaced_addr(&at[0], to.source) + replaced_addr(&at[1], to.destination);
		at[0] = *to.source;
		at[1] = *to.destination;
	}

	return true;
}

/* replace_addrs is put_addrs that also keeps a card's sum of the packet right. */
static __always_inline bool replace_addrs(struct context *ctx, const struct packet *p, struct tuple to, __u64 *gain)
{
	if (!put_addrs(ctx, p, to, gain))
		return false;
	if (p->family != FAMILY_V4)
		update_skb_csum(ctx, fold32(*gain));
	return true;
}

/* replace_ports rewrites both ports and updates the checksum. gain is the change caused by the new addresses. */
static __always_inline bool replace_ports(struct context *ctx, const struct packet *p, __u32 ports, __u64 gain)
{
	void *transport = frame_at(ctx, p->transport);
	void *end = (void *)(long)ctx->data_end;
	struct udphdr *udp = transport;
	__u32 was;

	if ((void *)(udp + 1) > end)
		return false;
	was = *(pair32 *)transport;
	*(pair32 *)transport = ports;
	if (p->protocol == IPPROTO_UDP && !udp->check) { /* none, and it stays so (RFC 768) */
		update_skb_csum(ctx, fold32(replaced32(was, ports)));
		return true;
	}
#ifdef HOOK_TC
	/* The field may hold only the sum of the pseudo-header: see fix_transport. */
	__u64 flags = p->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;

	return !bpf_l4_csum_replace(ctx, check_at(p), 0, fold32(gain), flags | BPF_F_PSEUDO_HDR) &&
	       !bpf_l4_csum_replace(ctx, check_at(p), was, ports, flags | sizeof(ports));
#else
	struct tcphdr *tcp = transport;

	gain += replaced32(was, ports);
	if (p->protocol == IPPROTO_UDP) {
		udp->check = adjusted(udp->check, gain) ?: 0xffff;
		return true;
	}
	if ((void *)(tcp + 1) > end)
		return false;
	tcp->check = adjusted(tcp->check, gain);
	return true;
#endif
}

/* retuple rewrites the addresses and ports of a packet that keeps its family. */
static __always_inline bool retuple(struct context *ctx, const struct packet *p, struct tuple to)
{
	__u64 gain;

	return replace_addrs(ctx, p, to, &gain) && replace_ports(ctx, p, to.ports, gain);
}
