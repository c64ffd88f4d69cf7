/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* NAT64: FULLNAT from an IPv6 VIP to an IPv4 server. The IP header is translated as in RFC 7915, Sections 4.1 and 5.1.
 * A sender whose packet does not fit is told an MTU that does, unless the packet may be fragmented in IPv4. */
#pragma once

#include "fragment/fragments.h"
#include "fullnat/fullnat.h"
#include "fullnat/nat64_path.h"
#include "packet/options.h"
#include "packet/sum.h"

#define HEADER_GROWTH (sizeof(struct ipv6hdr) - sizeof(struct iphdr))
#define IPV6_SMALLEST_MTU 1280 /* RFC 8200, Section 5 */
#define LARGEST_WHOLE 1480     /* bytes of IPv4 that make 1,500 of IPv6 */
#define LARGEST_PIECE (IPV6_SMALLEST_MTU - HEADER_GROWTH - FRAGMENT_HEADER)

/* mtu_for_client converts an MTU on the IPv4 side. IPv6 ignores any below its minimum. */
static __always_inline __u32 mtu_for_client(__u32 mtu)
{
	return mtu + HEADER_GROWTH < IPV6_SMALLEST_MTU ? IPV6_SMALLEST_MTU : mtu + HEADER_GROWTH;
}

/* mtu_for_server converts an MTU on the IPv6 side. UDP's may be used for fragments, which need one more header. */
static __always_inline __u32 mtu_for_server(__u32 mtu, __u8 protocol)
{
	mtu = mtu < IPV6_SMALLEST_MTU ? IPV6_SMALLEST_MTU : mtu > 0xffff ? 0xffff : mtu;
	return mtu - HEADER_GROWTH - (protocol == IPPROTO_UDP ? FRAGMENT_HEADER : 0);
}

/* fill_header4 fills in an IPv4 header that has its TOS and fragment fields already. */
static __always_inline void fill_header4(struct iphdr *ip, const union addr *source, const union addr *destination,
					 __u8 protocol, __u32 payload, __u8 hops)
{
	*(__u8 *)ip = V4_WITHOUT_OPTIONS;
	ip->tot_len = payload + sizeof(*ip) > 0xffff ? 0 : bpf_htons(payload + sizeof(*ip)); /* 0: BIG TCP */
	ip->ttl = hops;
	ip->protocol = protocol;
	ip->saddr = source->word[3];
	ip->daddr = destination->word[3];
	ip->check = fold(bpf_csum_diff(NULL, 0, (void *)ip, sizeof(*ip), 0));
}

static __always_inline void fill_header6(struct ipv6hdr *ip, const union addr *source, const union addr *destination,
					 __u8 next, __u32 payload, __u8 hops)
{
	ip->version = 6;
	ip->payload_len = payload > 0xffff ? 0 : bpf_htons(payload); /* 0: BIG TCP */
	ip->nexthdr = next;
	ip->hop_limit = hops;
	__builtin_memcpy(&ip->saddr, source, sizeof(*source));
	__builtin_memcpy(&ip->daddr, destination, sizeof(*destination));
}

#ifdef HOOK_TC

/* swap_header replaces the IP header by one of the other family. extension is the bytes of IPv6's extension header. */
static __always_inline bool swap_header(struct context *ctx, __u8 family, const void *header, const __u32 size,
					__s32 extension)
{
	__be16 type = ether_type_of(family);

	if (family == FAMILY_V4 && extension &&
	    bpf_skb_adjust_room(ctx, -extension, BPF_ADJ_ROOM_NET, BPF_F_ADJ_ROOM_FIXED_GSO))
		return false;
	if (bpf_skb_change_proto(ctx, type, 0))
		return false;
	if (family == FAMILY_V6 && extension && bpf_skb_adjust_room(ctx, extension, BPF_ADJ_ROOM_NET, BPF_F_ADJ_ROOM_FIXED_GSO))
		return false;

	return !bpf_skb_store_bytes(ctx, 2 * ETH_ALEN, &type, sizeof(type), 0) &&
	       !bpf_skb_store_bytes(ctx, ETH_HLEN, header, size, BPF_F_RECOMPUTE_CSUM);
}

#else

static __always_inline bool swap_header(struct context *ctx, __u8 family, void *header, const __u32 size,
					__s32 extension)
{
	__s32 growth = HEADER_GROWTH + extension;
	__be16 type = ether_type_of(family);

	return !bpf_xdp_adjust_head(ctx, family == FAMILY_V4 ? growth : -growth) &&
	       store(ctx, 2 * ETH_ALEN, &type, sizeof(type)) && store(ctx, ETH_HLEN, header, size);
}

#endif

/* fix_checksum64 replaces the ports, and moves the checksum to the other family's pseudo-header. An IPv4 address has the
 * same sum when it is mapped, and so have length and protocol in either family. */
static __always_inline bool fix_checksum64(struct context *ctx, const struct scratch *s, struct tuple to)
{
	const struct packet *p = &s->packet;

	return s->outcome == OUTCOME_FORWARD_FRAGMENT ||
	       replace_ports(ctx, p, to.ports, replaced_addr(&p->source, to.source) + replaced_addr(&p->destination, to.destination));
}

static __always_inline int six_to_four(struct context *ctx, struct scratch *s, const struct crossing *x)
{
	const struct packet *p = &s->packet;
	__u32 extension = p->flags & PACKET_FRAGMENT_HEADER ? FRAGMENT_HEADER : 0;
	__u32 wire = wire_length(ctx, p) - HEADER_GROWTH;
	struct header6 was = {};
	struct iphdr ip = {};

	if (read_frame(ctx, ETH_HLEN, &was, sizeof(was)) || p->length < sizeof(was.ip) + extension)
		return finish(OUTCOME_DROP_NAT64, XDP_DROP);

	ip.tos = bpf_ntohl(*(pair32 *)&was.ip) >> 20;
	if (p->flags & PACKET_FRAGMENT_HEADER) {
		__u16 offset = bpf_ntohs(was.extension.offset);

		ip.id = bpf_htons(bpf_ntohl(was.extension.id));
		ip.frag_off = bpf_htons(offset >> 3 | (offset & FRAGMENT6_MORE ? IP_MORE_FRAGMENTS : 0));
		wire -= FRAGMENT_HEADER;
	} else {
		/* The client can't go below IPv6's smallest MTU, so routers must be free to fragment such packets. */
		ip.id = bpf_get_prandom_u32();
		ip.frag_off = wire > IPV6_SMALLEST_MTU - HEADER_GROWTH ? bpf_htons(IP_DONT_FRAGMENT) : 0;
	}

	if (wire > crossing_mtu(x) && ip.frag_off & bpf_htons(IP_DONT_FRAGMENT))
		return too_big(ctx, s, mtu_for_client(crossing_mtu(x)));

	fill_header4(&ip, x->to.source, x->to.destination, p->protocol, p->length - sizeof(was.ip) - extension, p->hops - 1);
	if (!fix_checksum64(ctx, s, x->to) || !swap_header(ctx, FAMILY_V4, &ip, sizeof(ip), extension))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	return wire > crossing_mtu(x) ? cut(ctx, crossing_mtu(x), s->outcome, CUT_LEAVES, x->hop) : cross(ctx, s, x);
}

/* require_checksum gives an IPv4 datagram the UDP checksum that IPv6 requires. It returns 0 if it can't, as for a
 * fragment (RFC 7915, Section 4.5). */
__noinline int require_checksum(struct context *ctx)
{
	struct {
		struct iphdr ip;
		struct udphdr udp;
	} h = {};
	__u32 length;
	__s64 sum;

	if (!has_fullnat || read_frame(ctx, ETH_HLEN, &h, sizeof(h)))
		return 0;
	if (h.udp.check)
		return 1;

	length = sizeof(h.ip) + bpf_ntohs(h.udp.len);
	if (h.ip.frag_off & bpf_htons(IP_MORE_FRAGMENTS) || length < sizeof(h) || length > bpf_ntohs(h.ip.tot_len))
		return 0;

	sum = sum_bytes(ctx, length);
	if (sum < 0)
		return 0;

	sum = (__u32)bpf_csum_diff((void *)&h.ip, sizeof(h.ip), &h.ip.saddr, 2 * sizeof(h.ip.saddr), sum);
	h.udp.check = fold(sum + bpf_htons(IPPROTO_UDP) + h.udp.len) ?: 0xffff;
	return store(ctx, ETH_HLEN + sizeof(h.ip) + offsetof(struct udphdr, check), &h.udp.check, sizeof(h.udp.check));
}

/* fill_fragment6 fills in the fragment header for an IPv4 packet, and reports whether it needs one. */
static __always_inline bool fill_fragment6(struct fragment_header *f, const struct iphdr *was)
{
	__u16 fragment = bpf_ntohs(was->frag_off);

	f->next = was->protocol;
	f->offset = bpf_htons(fragment << 3 | (fragment & IP_MORE_FRAGMENTS ? FRAGMENT6_MORE : 0));
	f->id = bpf_htonl(bpf_ntohs(was->id));
	return fragment & (IP_MORE_FRAGMENTS | IP_OFFSET);
}

/* cut_for_ipv6 fragments a server's packet to fit IPv6's smallest MTU. Its pieces come back to this stage. */
static __always_inline int cut_for_ipv6(struct context *ctx, const struct scratch *s)
{
	struct conn *c = conn_at(SLOT_INDEX(s->slot));

	if (!c)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return cut(ctx, LARGEST_PIECE, s->outcome, CUT_NAT64, STATE_GENERATION(READ(c->state)) << 32 | s->slot);
}

/* stays_whole reports whether a server's datagram without DF goes to the client in one piece. Nobody fragments it
 * further on, but many IPv6 networks drop fragments. So we take the path for Ethernet until a router objects. */
static __always_inline bool stays_whole(const union addr *client, __u32 length)
{
	return length <= LARGEST_WHOLE && !exceeds_client_mtu(client, length + HEADER_GROWTH);
}

static __always_inline int four_to_six(struct context *ctx, struct scratch *s, const struct crossing *x)
{
	const struct packet *p = &s->packet;
	__u32 payload = p->length - sizeof(struct iphdr), wire = wire_length(ctx, p), extension;
	struct header6 h = {};
	struct iphdr was = {};
	bool fits, cuts, done;

	if (read_frame(ctx, ETH_HLEN, &was, sizeof(was)))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	extension = fill_fragment6(&h.extension, &was) ? FRAGMENT_HEADER : 0;
	fits = wire + HEADER_GROWTH + extension <= crossing_mtu(x);
	cuts = may_cut(ctx, p) && wire > LARGEST_PIECE && (!fits || extension || !stays_whole(x->to.destination, wire));
	if (!fits && !cuts)
		return too_big(ctx, s, mtu_for_server(crossing_mtu(x), p->protocol));
	if (p->protocol == IPPROTO_UDP && s->outcome != OUTCOME_FORWARD_FRAGMENT && !require_checksum(ctx))
		return finish(OUTCOME_DROP_NAT64, XDP_DROP);
	if (cuts)
		return cut_for_ipv6(ctx, s);

	*(pair32 *)&h.ip = bpf_htonl((__u32)was.tos << 20);
	fill_header6(&h.ip, x->to.source, x->to.destination, extension ? IPPROTO_FRAGMENT : p->protocol, payload + extension,
		     p->hops - 1);

	if (!fix_checksum64(ctx, s, x->to))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	if (extension)
		done = swap_header(ctx, FAMILY_V6, &h, sizeof(h), sizeof(h.extension));
	else
		done = swap_header(ctx, FAMILY_V6, &h, sizeof(h.ip), 0);

	return done ? cross(ctx, s, x) : finish(OUTCOME_DROP_RESIZE, XDP_DROP);
}

static __always_inline int forward_nat64(struct context *ctx, struct scratch *s)
{
	struct crossing x = {};
	int stopped = find_crossing(ctx, s, &x);

	if (stopped)
		return stopped;

	/* Options behind a fragment header count in the offsets of all fragments (RFC 7915, Section 5.1.1). */
	if (!is_transport(s->packet.protocol))
		return finish(OUTCOME_DROP_NAT64, XDP_DROP);
	if (!strip_options(ctx, &s->packet))
		return finish(OUTCOME_DROP_RESIZE, XDP_DROP);

	return s->packet.family == FAMILY_V4 ? four_to_six(ctx, s, &x) : six_to_four(ctx, s, &x);
}
