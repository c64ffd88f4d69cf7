/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Packets that are made on this host, at TC egress: see local.h. */
#pragma once

#include "local/local.h"
#include "packet/parse.h"
#include "fragment/replay.h"
#include "admit/service.h"

/* skip_chain finds the transport behind options or a fragment header. It returns false if we leave the packet
 * alone. */
__noinline int skip_chain(struct __sk_buff *skb, struct packet *p)
{
	struct chain c = {};

	if (!p || !read_chain(skb, ETH_HLEN, p->family, &c) || c.is_later || c.is_source_routed)
		return false;

	p->protocol = c.protocol;
	p->transport = c.transport;

	if (c.is_fragment)
		p->flags |= PACKET_FIRST_FRAGMENT;

	return true;
}

/* read_skb parses the tuple for lookups. It returns false for packets without one, such as later fragments. */
static __always_inline bool read_skb(struct __sk_buff *skb, struct packet *p)
{
	struct iphdr v4;
	struct ipv6hdr v6;
	__be16 ports[2];
	__u8 flags = 0;
	bool has_chain;

	if (skb->protocol == bpf_htons(ETH_P_IP)) {
		if (bpf_skb_load_bytes(skb, ETH_HLEN, &v4, sizeof(v4)))
			return false;
		set_v4(&p->source, v4.saddr);
		set_v4(&p->destination, v4.daddr);
		p->family = FAMILY_V4;
		p->protocol = v4.protocol;
		p->transport = ETH_HLEN + sizeof(v4);
		has_chain = *(__u8 *)&v4 != V4_WITHOUT_OPTIONS || v4.frag_off & bpf_htons(IP_MORE_FRAGMENTS | IP_OFFSET);
	} else if (skb->protocol == bpf_htons(ETH_P_IPV6)) {
		if (bpf_skb_load_bytes(skb, ETH_HLEN, &v6, sizeof(v6)))
			return false;
		set_v6(&p->source, &v6.saddr);
		set_v6(&p->destination, &v6.daddr);
		p->family = FAMILY_V6;
		p->protocol = v6.nexthdr;
		p->transport = ETH_HLEN + sizeof(v6);
		has_chain = is_extension(v6.nexthdr);
	} else {
		return false;
	}

	if (has_chain && !skip_chain(skb, p))
		return false;
	if (!is_transport(p->protocol))
		return false;
	if (bpf_skb_load_bytes(skb, p->transport, ports, sizeof(ports)))
		return false;

	p->length = skb->len - ETH_HLEN; /* BIG TCP leaves the length field 0 */
	p->sport = ports[0];
	p->dport = ports[1];
	p->event = EVENT_NONE;

	if (p->protocol == IPPROTO_TCP) {
		if (bpf_skb_load_bytes(skb, p->transport + TCP_FLAGS_OFFSET, &flags, sizeof(flags)))
			return false;
		note_tcp_flags(p, flags);
	}

	note_chunk(skb, p);
	hash_packet(p);
	return true;
}

/* store_source replaces the source address in the IP header. */
static __always_inline bool store_source(struct __sk_buff *skb, const struct packet *p, const union addr *to)
{
	if (p->family != FAMILY_V4)
		return !bpf_skb_store_bytes(skb, ETH_HLEN + offsetof(struct ipv6hdr, saddr), to, sizeof(*to), 0);
	return !bpf_l3_csum_replace(skb, ETH_HLEN + offsetof(struct iphdr, check), p->source.word[3], to->word[3], sizeof(__be32)) &&
	       !bpf_skb_store_bytes(skb, ETH_HLEN + offsetof(struct iphdr, saddr), &to->word[3], sizeof(__be32), 0);
}

/* rewrite_source replaces the packet's source address and port. It uses helpers, because they handle offloaded
 * checksums. */
static __always_inline bool rewrite_source(struct __sk_buff *skb, const struct packet *p, const union addr *to,
					__be16 port)
{
	__u64 flags = p->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	__u32 check = check_at(p);

	if (!store_source(skb, p, to))
		return false;
	if (p->protocol == IPPROTO_SCTP)
		return set_sctp_port(skb, p, true, port);

	return !bpf_l4_csum_replace(skb, check, 0, fold32(replaced_addr(&p->source, to)), flags | BPF_F_PSEUDO_HDR) &&
	       !bpf_l4_csum_replace(skb, check, p->sport, port, flags | sizeof(port)) &&
	       !bpf_skb_store_bytes(skb, p->transport, &port, sizeof(port), 0);
}

/* remember_own_fragment is remember_fragment for a local server's reply. */
__noinline int remember_own_fragment(struct __sk_buff *skb, const struct packet *p)
{
	struct chain c = {};

	if (p && read_chain(skb, ETH_HLEN, p->family, &c))
		remember_fragment(p, c.id);
	return 0;
}

/* follow_own_fragment translates a later fragment of a local server's reply. It returns true for one of a client. The host
 * sends its fragments in order. */
__noinline int follow_own_fragment(struct __sk_buff *skb)
{
	struct fragment_key key = {};
	struct packet p = {};
	struct fragment *f;
	struct conn *c;
	struct dest *d;
	bool first;

	f = read_fragment(skb, &key, &first) && !first ? find_fragment(&key) : NULL;
	c = f ? conn_of_fragment(f) : NULL;
	if (!c || !(f->slot_word & SLOT_REVERSE))
		return c != NULL;

	d = dest_at(c->dest);
	if (!d || !(d->flags & DEST_LOCAL))
		return false;

	count_out(d, c->dest, skb->len - ETH_HLEN);
	p.family = c->family;
	p.source = key.source;
	store_source(skb, &p, &c->vaddr);
	return false;
}

/* translate_local_reply rewrites the source of a local server's reply to the VIP. It returns false for any other
 * packet. */
static __always_inline bool translate_local_reply(struct __sk_buff *skb, const struct packet *p)
{
	struct control *k = control();
	union addr vip;
	struct conn *c;
	struct dest *d;
	__be16 port;
	__u32 slot;

	c = find(p, &slot);
	if (!c || !k || !(slot & SLOT_REVERSE))
		return false;

	d = dest_at(c->dest);
	if (!d || !(d->flags & DEST_LOCAL))
		return false;

	count_out(d, c->dest, p->length);
	if (p->flags & PACKET_FIRST_FRAGMENT)
		remember_own_fragment(skb, p);

	vip = c->vaddr;
	port = c->vport;
	observe(c, SLOT_INDEX(slot), observation(p, true), d, k);

	if (p->protocol == IPPROTO_UDP && READ(c->state) & STATE_FLAG_CONTROLLED)
		mark_assured(SLOT_INDEX(slot));

	return rewrite_source(skb, p, &vip, port);
}

/* holds_local_refusal is holds_refusal for a NAT server on this host. */
static __always_inline bool holds_local_refusal(const struct packet *p)
{
	__u32 slot = p->flags & PACKET_RST ? search(p) : 0;

	if (!(slot & SLOT_REVERSE) || !holds_refusal(SLOT_INDEX(slot)))
		return false;
	finish(OUTCOME_DROP_REFUSAL, XDP_DROP);
	return true;
}

/* is_for_service reports whether a locally generated packet is for a service or for an existing connection to one. */
static __always_inline bool is_for_service(struct packet *p, __u32 mark, const struct control *k)
{
	struct scratch *s = scratch();
	__u32 uses = READ(k->uses);
	__u32 slot;

	if (!s || !is_virtual(&p->destination) || (is_standby(&p->destination, k) && !is_leaving(&p->destination)))
		return false;
	if (find(p, &slot))
		return !(slot & SLOT_REVERSE);

	s->packet = *p;
	return find_service(s, uses & USES_HOST_MARKS ? mark : 0, uses);
}

/* leave_host runs at the egress of the interfaces, and translates the replies of local servers. */
static __always_inline int leave_host(struct __sk_buff *skb)
{
	struct control *k = control();
	struct packet p = {};

	if (!k || !(READ(k->uses) & USES_LOCAL))
		return TC_ACT_UNSPEC;

	if (!read_skb(skb, &p)) {
		follow_own_fragment(skb);
		return TC_ACT_UNSPEC;
	}

	if (holds_local_refusal(&p))
		return TC_ACT_SHOT;

	translate_local_reply(skb, &p);
	return TC_ACT_UNSPEC;
}

/* stay_on_host runs at the egress of lo. It translates the replies of local servers, and sends the packets of local
 * clients to the entry program. */
static __always_inline int stay_on_host(struct __sk_buff *skb)
{
	struct control *k = control();
	struct packet p = {};

	if (!k)
		return TC_ACT_UNSPEC;
	if (!read_skb(skb, &p))
		return follow_own_fragment(skb) ? to_entry(skb) : TC_ACT_UNSPEC;
	if (READ(k->uses) & USES_LOCAL && holds_local_refusal(&p))
		return TC_ACT_SHOT;
	if (READ(k->uses) & USES_LOCAL && translate_local_reply(skb, &p))
		return TC_ACT_UNSPEC;

	return is_for_service(&p, skb->mark, k) ? to_entry(skb) : TC_ACT_UNSPEC;
}
