/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* ICMP errors about a connection's packets follow that connection, as in ip_vs. An error from outside quotes a reply
 * from the VIP, and goes to the real server. An error from inside (NAT) quotes what the real server received, and
 * goes to the client, rewritten to show the VIP. */
#pragma once

#include "fragment/fragments.h"
#include "packet/protocol.h"
#include "admit/service.h"
#include "splice/splice.h"

static __always_inline bool is_error(__u8 family, __u8 type)
{
	if (family == FAMILY_V4)
		return type == ICMP_DEST_UNREACH || type == ICMP_TIME_EXCEEDED ||
		       type == ICMP_PARAMETERPROB || type == ICMP_SOURCE_QUENCH;
	return type >= ICMPV6_DEST_UNREACH && type <= ICMPV6_PARAMPROB;
}

/* quoted fills in the reversed tuple of the packet that an ICMP error quotes, and s->quote. */
static __always_inline bool quoted(struct context *ctx, struct scratch *s)
{
	struct packet *p = &s->packet;
	__u32 at = p->transport + ICMP_HEADER;
	__be16 *ports;
	void *end;

	if (!read_chain(ctx, at, p->family, &s->quote) || s->quote.is_later)
		return false;
	if (!expose(ctx, s->quote.transport + 2 * sizeof(*ports)))
		return false;

	/* The quoted packet went the other way. */
	end = (void *)(long)ctx->data_end;
	if (p->family == FAMILY_V4) {
		struct iphdr *ip = frame_at(ctx, at);

		if ((void *)(ip + 1) > end)
			return false;
		set_v4(&p->destination, ip->saddr);
		set_v4(&p->source, ip->daddr);
	} else {
		struct ipv6hdr *ip = frame_at(ctx, at);

		if ((void *)(ip + 1) > end)
			return false;
		set_v6(&p->destination, &ip->saddr);
		set_v6(&p->source, &ip->daddr);
	}

	p->protocol = s->quote.protocol;
	ports = frame_at(ctx, s->quote.transport);
	if ((void *)(ports + 2) > end || !is_transport(p->protocol))
		return false;

	p->dport = ports[0];
	p->sport = ports[1];
	return true;
}

/* How to rewrite an ICMP error: the new address and port, for both its own header and the quoted one. */
struct relay {
	const union addr *to;
	__be16 port;
	bool from_server; /* outer source and quoted destination, instead of the other two */
};

static __always_inline bool rewrite4(struct context *ctx, const struct scratch *s, const struct relay *r)
{
	struct iphdr *ip = (void *)(long)ctx->data + ETH_HLEN;
	struct icmp_error *icmp = frame_at(ctx, s->packet.transport);
	struct iphdr *inner = (void *)(icmp + 1);
	__be16 *port = frame_at(ctx, s->quote.transport);
	void *end = (void *)(long)ctx->data_end;
	__be32 *outer_addr, *inner_addr;
	__u64 gain, outer;
	__sum16 check;

	if ((void *)(ip + 1) > end || (void *)(inner + 1) > end || (void *)(port + 2) > end)
		return false;

	outer_addr = r->from_server ? &ip->saddr : &ip->daddr;
	inner_addr = r->from_server ? &inner->daddr : &inner->saddr;

	if (r->from_server)
		port++;

	outer = replaced32(*outer_addr, r->to->word[3]);
	*outer_addr = r->to->word[3];
	ip->check = adjusted(ip->check, outer);
	gain = replaced32(*inner_addr, r->to->word[3]);
	*inner_addr = r->to->word[3];
	check = inner->check;
	inner->check = adjusted(check, gain);
	gain += replaced16(check, inner->check) + replaced16(*port, r->port);
	*port = r->port;
	icmp->check = adjusted(icmp->check, gain);
	return true;
}

static __always_inline bool rewrite6(struct context *ctx, const struct scratch *s, const struct relay *r)
{
	struct ipv6hdr *ip = (void *)(long)ctx->data + ETH_HLEN;
	struct icmp_error *icmp = frame_at(ctx, s->packet.transport);
	struct ipv6hdr *inner = (void *)(icmp + 1);
	__be16 *port = frame_at(ctx, s->quote.transport);
	void *end = (void *)(long)ctx->data_end;
	union addr *outer_addr, *inner_addr;
	__u64 gain;

	if ((void *)(ip + 1) > end || (void *)(inner + 1) > end || (void *)(port + 2) > end)
		return false;

	outer_addr = (void *)(r->from_server ? &ip->saddr : &ip->daddr);
	inner_addr = (void *)(r->from_server ? &inner->daddr : &inner->saddr);

	if (r->from_server)
		port++;

	/* The outer addresses are in ICMPv6's pseudo-header. */
	gain = replaced_addr(outer_addr, r->to) + replaced_addr(inner_addr, r->to) +
	       replaced16(*port, r->port);
	__builtin_memcpy(outer_addr, r->to, sizeof(*r->to));
	__builtin_memcpy(inner_addr, r->to, sizeof(*r->to));
	*port = r->port;
	icmp->check = adjusted(icmp->check, gain);
	return true;
}

/* rewrite_error rewrites scratch's ICMP error, after quoted has read it. */
static __always_inline bool rewrite_error(struct context *ctx, const struct relay *r)
{
	struct scratch *s = scratch();

	return s && (s->packet.family == FAMILY_V4 ? rewrite4(ctx, s, r) : rewrite6(ctx, s, r));
}

static __always_inline int relay(struct context *ctx, const struct packet *p, const struct relay *r,
				 __u64 hop)
{
	if (r && !rewrite_error(ctx, r))
		return finish(OUTCOME_PASS_MALFORMED, XDP_PASS);
	return send(ctx, p, hop, 0, OUTCOME_FORWARD_ICMP);
}

static __always_inline int relay_to_host(struct context *ctx, const struct packet *p,
					 const struct conn *c, const struct dest *d)
{
	struct relay r = { .to = &d->addr, .port = server_port(c, d, READ(c->state)), .from_server = false };

	if (STATE_FORWARD(READ(c->state)) == FORWARD_MASQ && !rewrite_error(ctx, &r))
		return finish(OUTCOME_PASS_MALFORMED, XDP_PASS);
	return finish(OUTCOME_PASS_LOCAL_SERVER, XDP_PASS);
}

static __always_inline int relay_to_server(struct context *ctx, const struct packet *p,
					   const struct conn *c, __u32 now)
{
	struct dest *d = dest_at(c->dest);
	struct relay r;
	enum resolved found;
	__u64 hop;
	__u32 mtu;

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (d->flags & DEST_AVAILABLE)
		count_in(c->dest, p->length);
	if (d->flags & DEST_LOCAL)
		return relay_to_host(ctx, p, c, d);
	if (STATE_FORWARD(READ(c->state)) == FORWARD_TUNNEL)
		return into_tunnel(ctx, p, c->dest, OUTCOME_FORWARD_ICMP);

	found = resolve_dest(ctx, d, now, &hop, &mtu);
	if (found != HOP_FOUND)
		return unresolved(found);
	if (STATE_FORWARD(READ(c->state)) != FORWARD_MASQ)
		return relay(ctx, p, NULL, hop);

	r = (struct relay){ .to = &d->addr, .port = server_port(c, d, READ(c->state)), .from_server = false };
	return relay(ctx, p, &r, hop);
}

static __always_inline int relay_to_client(struct context *ctx, const struct packet *p,
					   struct conn *c, __u32 now)
{
	struct relay r = { .to = &c->vaddr, .port = c->vport, .from_server = true };
	struct dest *d = dest_at(c->dest);
	enum resolved found;
	__u64 hop;

	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	count_out(d, c->dest, p->length);
	found = resolve_client(ctx, c, now, &hop);
	if (found != HOP_FOUND)
		return unresolved(found);

	return relay(ctx, p, &r, hop);
}

/* may_begin reports whether an ICMP error without a connection should be scheduled (schedule_icmp, or ECMP), and marks
 * the packet if so. It must quote a packet from a VIP, which may have gone through another director. */
static __always_inline bool may_begin(struct scratch *s)
{
	struct packet *p = &s->packet;
	struct control *k = control();

	if (!k || p->flags & PACKET_QUOTED || p->hops <= 1 || !is_virtual(&p->destination))
		return false;

	if (!tuned(k, TUNE_SCHEDULE_ICMP)) {
		struct service *service = find_service(s, 0, READ(k->uses));

		if (!service || !(service->flags & SERVICE_ECMP))
			return false;
	}

	p->event = EVENT_NONE;
	p->flags = PACKET_QUOTED;
	return true;
}

/* says_unreachable reports whether the error would end a client's connect. */
static __always_inline bool says_unreachable(struct context *ctx, const struct packet *p)
{
	struct icmp_error *e = frame_at(ctx, p->transport);

	return (void *)(e + 1) <= (void *)(long)ctx->data_end && is_unreachable(p->family, e);
}

/* relay_to_asker delivers a DR or TUN server's error to a client on this host. It returns 0 for any other error. */
static __always_inline int relay_to_asker(struct context *ctx, const struct packet *p)
{
	struct asker client = {};
	struct relay r = { .to = &client.addr };

	if (!recent_asker(p, PORTS(p, sport), 0, &client) || client.by_nat)
		return 0;
	r.port = client.port;
	if (!rewrite_error(ctx, &r))
		return finish(OUTCOME_PASS_MALFORMED, XDP_PASS);
	return into_lo(ctx, OUTCOME_FORWARD_ICMP);
}

static __always_inline int relay_error(struct context *ctx, struct scratch *s)
{
	struct packet *p = &s->packet;
	struct control *k = control();
	__u32 now = now_ms();
	struct conn *c;
	__u32 slot;
	int ended;

	if (!quoted(ctx, s))
		return tail_call(ctx, STAGE_TUNNEL_ERROR);
	if (k && is_standby(&p->destination, k))
		return finish(OUTCOME_PASS_STANDBY, XDP_PASS);

	hash_packet(p);
	c = find(p, &slot);
	if (!c && has_askers(k) && (ended = relay_to_asker(ctx, p)))
		return ended;
	if (!c)
		return may_begin(s) ? tail_call(ctx, STAGE_NEW) : tail_call(ctx, STAGE_TUNNEL_ERROR);
	if (!is_for_us(ctx, p))
		return finish(OUTCOME_PASS_OTHERHOST, XDP_PASS);
	if (p->hops <= 1)
		return finish(OUTCOME_PASS_PROTOCOL, XDP_PASS);
	if (slot & SLOT_REVERSE && says_unreachable(ctx, p) && holds_refusal(SLOT_INDEX(slot)))
		return finish(OUTCOME_DROP_REFUSAL, XDP_DROP);
	if (is_spliced(READ(c->state)) && (ended = splice_error(ctx, s, c, slot)))
		return ended;
	if (is_fullnat(READ(c->state)))
		return follow_fullnat(ctx, p, c, slot, OUTCOME_FORWARD_ICMP);
	if (slot & SLOT_REVERSE)
		return relay_to_client(ctx, p, c, now);

	return relay_to_server(ctx, p, c, now);
}
