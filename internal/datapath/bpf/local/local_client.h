/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The replies of other machines to clients on this host.
 *
 * A program connects to a local VIP from that VIP, which a DR or TUN server has too. And no server can answer a loopback
 * address. Such a request leaves with an alias: the director's address towards the server, and another port. Its entry
 * keeps the real client, and its replies get that back. */
#pragma once

#include "forward/forward.h"
#include "tunnel/outer.h"
#include "packet/tcp_header.h"

#define ASKER_TIME 300000 /* ms after its last request: UDP's default timeout */
#define ALIAS_PORTS (65536 - 1024)
#define OF_FRAGMENTS 0x100 /* in a key's protocol: the IP identification takes the place of the ports */

/* A reply, as it arrives. */
struct asker_key {
	union addr source;
	union addr destination;
	__u32 ports;
	__u32 protocol;
};

/* The local client that waits for it. */
struct asker {
	union addr addr;
	__be16 port;
	__u16 by_nat; /* 1: the reply has the server's address, which the client's entry translates */
	__u32 asked;  /* clock, ms */
	__u32 slot;   /* of its server; 0: not known */
};

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 2048);
	__type(key, struct asker_key);
	__type(value, struct asker);
} askers SEC(".maps"); /* programs */

/* alias_port swaps the two halves of the unprivileged ports, and so is its own inverse. It moves Linux's ephemeral ports
 * out of their range, where the host's connections from the same address can't collide with them. */
static __always_inline __be16 alias_port(__be16 port)
{
	__u32 n = bpf_ntohs(port);

	return n < 1024 ? port : bpf_htons(1024 + (n - 1024 + ALIAS_PORTS / 2) % ALIAS_PORTS);
}

static __always_inline bool is_loopback(const union addr *a, __u8 family)
{
	return family == FAMILY_V4 ? a->byte[12] == 127 : !a->half[0] && a->half[1] == bpf_cpu_to_be64(1);
}

static __always_inline bool needs_alias(const struct packet *p, const struct dest *d, bool by_nat)
{
	union addr source = p->source; /* Linux 6.1 takes no map key from a global function's argument */

	if (d->rip_family != p->family || !(d->source.half[0] | d->source.half[1]) || same_addr(&d->source, &p->source))
		return false;
	return is_loopback(&source, p->family) || (!by_nat && is_virtual(&source));
}

/* ask_for_client prepares a local client's request for another machine, and returns 0 if that fails. nat_port is the
 * server's port with NAT, and otherwise 0. Only the frame gets the alias: p keeps the client. */
__noinline int ask_for_client(struct context *ctx, const struct packet *p, __u32 slot, __u32 nat_port)
{
	struct dest *d = dest_at(slot);
	struct control *k = control();
	struct asker_key reply;
	struct asker client;
	bool aliased;
	__be16 port;

	if (!p || !d || !k)
		return 0;

	aliased = needs_alias(p, d, nat_port);
	if (nat_port && !aliased)
		return 1;

	port = aliased ? alias_port(p->sport) : p->sport;
	reply.source = nat_port ? d->addr : p->destination;
	reply.destination = aliased ? d->source : p->source;
	reply.ports = (nat_port ?: p->dport) | (__u32)port << 16;
	reply.protocol = p->protocol;
	client = (struct asker){ p->source, p->sport, nat_port != 0, READ(k->now), slot };
	bpf_map_update_elem(&askers, &reply, &client, BPF_ANY);

	if (!(READ(k->uses) & USES_ASKERS))
		__sync_fetch_and_or(&k->uses, USES_ASKERS);

	return !aliased || translate(ctx, p, true, &reply.destination, port);
}

/* drop_alias gives a local client's frame its own source back, so that an ICMP error about it finds the socket. */
__noinline int drop_alias(struct context *ctx, const struct packet *p)
{
	struct packet sent;
	long failed;

	if (!p || p->flags & PACKET_QUOTED)
		return 0;

	sent = *p;
	if (p->family == FAMILY_V4)
		failed = read_frame(ctx, ETH_HLEN + offsetof(struct iphdr, saddr), &sent.source.word[3], sizeof(__be32));
	else
		failed = read_frame(ctx, ETH_HLEN + offsetof(struct ipv6hdr, saddr), &sent.source, sizeof(sent.source));

	return !failed && !same_addr(&sent.source, &p->source) && translate(ctx, &sent, true, &p->source, p->sport);
}

static __always_inline bool has_askers(const struct control *k)
{
	return k && unlikely(READ(k->uses) & USES_ASKERS);
}

static __always_inline struct asker_key asker_key(const struct packet *p, __u32 ports, __u32 kind)
{
	return (struct asker_key){ p->source, p->destination, ports, p->protocol | kind };
}

/* recent_asker fills in the local client that waits for a packet, and returns 0 if the map has none. */
__noinline int recent_asker(const struct packet *p, __u32 ports, __u32 kind, struct asker *client)
{
	struct asker_key key;
	struct asker *found;

	if (!p || !client)
		return 0;

	key = asker_key(p, ports, kind);
	found = bpf_map_lookup_elem(&askers, &key);
	if (!found || (__s32)(now_ms() - found->asked) > ASKER_TIME)
		return 0;

	*client = *found;
	return 1;
}

/* has_asked reports whether a local client has a connection to the source of a direct reply. */
__noinline int has_asked(const struct packet *p, const struct asker *client)
{
	struct packet asked = {};
	struct conn *c;
	struct dest *d;
	__u32 slot;

	if (!p || !client)
		return 0;

	asked.source = client->addr;
	asked.destination = p->source;
	asked.sport = client->port;
	asked.dport = p->sport;
	asked.protocol = p->protocol;
	asked.family = p->family;
	hash_packet(&asked);
	c = find(&asked, &slot);
	d = c && !(slot & SLOT_REVERSE) && READ(c->state) & STATE_FLAG_LOCAL ? dest_at(READ(c->dest)) : NULL;
	return d && (same_addr(&client->addr, &p->destination) || same_addr(&d->source, &p->destination));
}

/* find_asker fills in the local client that a packet without a service answers. If newer requests have pushed that out of
 * the map, the table still knows the two usual clients: the VIP, and the address that the reply names. */
static __always_inline bool find_asker(const struct packet *p, struct asker *client)
{
	if (recent_asker(p, PORTS(p, sport), 0, client))
		return true;
	if (!is_virtual(&p->source))
		return false;

	*client = (struct asker){ p->source, alias_port(p->dport), 0, now_ms(), 0 };
	if (has_asked(p, client))
		return true;

	client->addr = p->destination;
	client->port = p->dport;
	return has_asked(p, client);
}

/* note_fragments lets the later fragments of a reply find its client. */
__noinline int note_fragments(const struct packet *p, __u32 id, const struct asker *client)
{
	struct asker_key key;
	struct asker value;

	if (!p || !client)
		return 0;
	key = asker_key(p, id, OF_FRAGMENTS);
	value = *client;
	return !bpf_map_update_elem(&askers, &key, &value, BPF_ANY);
}

/* fit_mss lowers the MSS in a TUN server's SYN-ACK, where that is the first option, to what fits into the tunnel. An ICMP
 * error can't do that: a socket that is connected to a local IPv4 address keeps its route, with the MTU of lo. */
__noinline int fit_mss(struct context *ctx, const struct packet *p, __u32 slot)
{
	struct dest *d = slot ? dest_at(slot) : NULL;
	struct device *device = d ? device_at(HOP_DEVICE(READ(d->hop.word))) : NULL;
	__u32 mtu, headers, at;
	__be16 option[2], mss;

	if (!p || !d || !device || d->forwarding != FORWARD_TUNNEL || p->family != FAMILY_V4 ||
	    p->protocol != IPPROTO_TCP || !(p->flags & PACKET_SYN))
		return 0;
	mtu = READ(d->path_mtu) ?: READ(d->hop.mtu) ?: READ(device->mtu);
	headers = (d->rip_family == FAMILY_V4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr)) + shim_size(READ(d->tunnel)) +
		  sizeof(struct iphdr) + sizeof(struct tcphdr);
	at = p->transport + sizeof(struct tcphdr);
	if (mtu <= headers || read_frame(ctx, at, option, sizeof(option)) || option[0] != bpf_htons(OPTION_MSS << 8 | 4) ||
	    bpf_ntohs(option[1]) <= mtu - headers)
		return 0;
	mss = bpf_htons(mtu - headers);
	if (write_frame(ctx, at + sizeof(option[0]), &mss, sizeof(mss)))
		return 0;
#ifdef HOOK_TC
	return !bpf_l4_csum_replace(ctx, check_at(p), option[1], mss, sizeof(mss));
#else
	__sum16 check;

	if (read_frame(ctx, check_at(p), &check, sizeof(check)))
		return 0;
	check = adjusted(check, replaced16(option[1], mss));
	return !write_frame(ctx, check_at(p), &check, sizeof(check));
#endif
}

__noinline int readdress(struct context *ctx, const struct packet *p, const struct asker *client)
{
	return p && client && translate(ctx, p, false, &client->addr, client->port);
}

/* to_asker takes the alias off a reply, and delivers it. */
static __always_inline int to_asker(struct context *ctx, struct scratch *s, const struct asker *client)
{
	struct packet *p = &s->packet;

	if (p->flags & PACKET_FIRST_FRAGMENT)
		note_fragments(p, s->fragment, client);

	fit_mss(ctx, p, client->slot);
	if (!readdress(ctx, p, client))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (!client->by_nat)
		return into_lo(ctx, OUTCOME_FORWARD_LOCAL_CLIENT);

	p->destination = client->addr;
	p->dport = client->port;
	hash_packet(p);
	return tail_call(ctx, STAGE_KNOWN);
}

/* later_to_asker delivers a later fragment of a reply. It returns the result of finish, or 0 for any other fragment.
 * With NAT it only takes the alias off, and returns 0 too. */
static __always_inline int later_to_asker(struct context *ctx, struct packet *p, __u32 id)
{
	struct asker client = {};
	__u64 unused;

	if (!recent_asker(p, id, OF_FRAGMENTS, &client))
		return 0;
	if (!replace_addr(ctx, p, false, &client.addr, &unused))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	p->destination = client.addr;
	return client.by_nat ? 0 : into_lo(ctx, OUTCOME_FORWARD_FRAGMENT);
}
