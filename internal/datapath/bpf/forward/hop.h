/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Next hops, cached from the kernel's routes and neighbours. A packet that finds its hop older than HOP_REFRESH
 * looks it up again. No Drover process is involved.
 *
 * The lookup pretends that the packet came in on lo, where forwarding is on. On most DR directors forwarding is off
 * on the real interface, and bpf_fib_lookup would refuse. */
#pragma once

#include "forward/device.h"
#include "fragment/nat_servers.h"
#include "forward/question.h"

#define HOP_REFRESH 200     /* ms */

enum resolved {
	HOP_FOUND,
	HOP_NO_NEIGHBOUR,
	HOP_NO_ROUTE,
};

static __always_inline __u64 mac_word(const __u8 *mac)
{
	const __u16 *part = (const __u16 *)mac; /* a MAC is only 2-byte aligned */

	return part[0] | (__u64)part[1] << 16 | (__u64)part[2] << 32;
}

/* A route lookup. Rules and multipath routes may depend on the source, protocol and ports, which are 0 if unknown. */
struct way {
	union addr from;
	__u64 word; /* out: the hop; in: the previous hop, or 0 */
	__u64 question; /* the hop for this one packet, if it has to go through the kernel's neighbour code */
	__u32 mtu;  /* 0: not known */
	__u16 via;  /* as in struct hop; in: that of the previous hop */
	__be16 sport;
	__be16 dport;
	__u8 protocol;
	__u8 family;
	bool resolving; /* out: word is only a stopgap until the neighbour answers */
};

static __always_inline bool is_link_local(const union addr *a)
{
	return (a->word[0] & bpf_htonl(0xffc00000)) == bpf_htonl(0xfe800000);
}

static __always_inline long route(struct context *ctx, const union addr *to, const struct way *way,
				  struct bpf_fib_lookup *fib)
{
	fib->ifindex = LOOPBACK_IFINDEX;
	fib->tot_len = 1; /* makes the kernel report the MTU */
	fib->l4_protocol = way->protocol;
	fib->sport = way->sport;
	fib->dport = way->dport;

	if (way->family == FAMILY_V4) {
		fib->family = AF_INET;
		fib->ipv4_src = way->from.word[3];
		fib->ipv4_dst = to->word[3];
	} else {
		fib->family = AF_INET6;
		if (!is_link_local(&way->from)) /* the helper would refuse it */
			__builtin_memcpy(fib->ipv6_src, &way->from, sizeof(way->from));
		__builtin_memcpy(fib->ipv6_dst, to, sizeof(*to));
	}

	return bpf_fib_lookup(ctx, fib, sizeof(*fib), 0);
}

/* is_on_link reports whether a lookup's next hop is the destination itself, and not a gateway. */
static __always_inline bool is_on_link(const struct bpf_fib_lookup *fib, const union addr *to)
{
	union addr next = next_hop_of(fib);

	return fib->family == AF_INET ? next.word[0] == to->word[3] : same_addr(&next, to);
}

static __always_inline __u16 fold_next_hop(const struct bpf_fib_lookup *fib, __u16 family)
{
	const __u32 *v6 = fib->ipv6_dst;
	__u32 sum = family == FAMILY_V4 ? fib->ipv4_dst : v6[0] ^ v6[1] ^ v6[2] ^ v6[3];

	return (__u16)(sum ^ sum >> 16) ?: 1;
}

/* without_neighbour handles a next hop that the kernel has no neighbour entry for. A client on the link that has just
 * sent us a packet (HOP_GUESS) is known to be there. A router that has is not always the route's gateway, so the kernel
 * resolves that. A MAC that is in use stays in use meanwhile: a flush removes the entry, not the neighbour. */
static __always_inline enum resolved without_neighbour(struct lookup *l, const union addr *to,
						       __u32 row, __u32 now, struct way *way)
{
	bool has_sent = way->word & HOP_GUESS;

	way->word &= ~HOP_GUESS;
	if (HOP_DEVICE(way->word) != row)
		way->word = 0;
	if (way->word && has_sent && is_on_link(&l->fib, to))
		return HOP_FOUND;

	way->resolving = true;
	way->question = question_for(l, row, now, way->word);
	return way->word || way->question ? HOP_FOUND : HOP_NO_NEIGHBOUR;
}

/* look_up asks the kernel for the next hop to an address of way's family. On HOP_FOUND it has filled in way. */
__noinline int look_up(struct context *ctx, const union addr *to, __u32 now, struct way *way)
{
	struct scratch *s = scratch();
	struct bpf_fib_lookup *fib;
	struct lookup *l;
	struct device *d;
	__u32 mtu = 0; /* the device's; bpf_check_mtu returns it for any packet size */
	__u32 row;
	__u16 via;
	long code;

	if (!to || !way || !s)
		return HOP_NO_ROUTE; /* never true, but the verifier can't know */

	l = (void *)s->lookup;
	fib = __builtin_memset(&l->fib, 0, sizeof(l->fib));
	code = route(ctx, to, way, fib);

	/* Writing 0 to ip_forward switches forwarding off on lo too. Keep a hop that is already known. */
	if (code == BPF_FIB_LKUP_RET_FWD_DISABLED)
		return HOP_NO_NEIGHBOUR;
	if (code != BPF_FIB_LKUP_RET_SUCCESS && code != BPF_FIB_LKUP_RET_NO_NEIGH &&
	    code != BPF_FIB_LKUP_RET_FRAG_NEEDED)
		return HOP_NO_ROUTE;

	row = device_row(fib->ifindex);
	d = device_at(row);
	if (!row || !d)
		return HOP_NO_ROUTE;

	via = fold_next_hop(fib, way->family);
	if (way->via && way->via != via)
		way->word = 0; /* the MAC of another gateway */

	way->via = via;
	bpf_check_mtu(ctx, fib->ifindex, &mtu, 0, 0);

	if (READ(d->mtu) != mtu)
		WRITE(d->mtu, mtu);
	if (code == BPF_FIB_LKUP_RET_NO_NEIGH)
		return without_neighbour(l, to, row, now, way);

	way->question = note_answer(l, mac_word(fib->dmac), row, now);
	way->mtu = fib->mtu_result;

	if (READ(d->mac) != mac_word(fib->smac))
		WRITE(d->mac, mac_word(fib->smac));

	way->word = mac_word(fib->dmac) | (__u64)row << 48;
	return HOP_FOUND;
}

/* refresh looks up a server's hop again. It returns the hop for this packet, or a negated enum resolved. As in ip_vs,
 * only a tunnel's route has a source: all clients share the hop. */
static __noinline __s64 refresh(struct context *ctx, struct dest *d, __u32 now)
{
	struct hop *h = &d->hop;
	struct way way = { .word = READ(h->word), .via = READ(h->via), .family = d->rip_family };
	enum resolved r;

	note_nat_server(d);
	if (d->forwarding == FORWARD_TUNNEL)
		way.from = d->source;

	r = look_up(ctx, &d->addr, now, &way);
	if (r == HOP_NO_ROUTE || is_gone(way.question, now))
		way.word = 0;

	WRITE_RELEASE(h->word, way.word); /* after the row of its device */
	WRITE(h->via, way.via);

	if (way.mtu)
		WRITE(h->mtu, way.mtu > 0xffff ? 0xffff : way.mtu);

	return way.question ?: way.word ?: -(__u64)r;
}

/* is_due reports whether a hop needs a refresh, even if it is so old that the clock has wrapped halfway since. */
static __always_inline bool is_due(__u32 due, __u32 now)
{
	return !due || now - due + HOP_REFRESH >= HOP_REFRESH;
}

/* takes_turn returns true for exactly one packet when a hop needs a refresh. */
static __always_inline bool takes_turn(struct hop *h, __u32 now)
{
	__u32 due = READ(h->refresh);

	return is_due(due, now) && __sync_val_compare_and_swap(&h->refresh, due, now + HOP_REFRESH) == due;
}

/* resolve_dest finds the hop to a real server. While none is cached, every packet does its own lookup. */
static __always_inline enum resolved resolve_dest(struct context *ctx, struct dest *d, __u32 now,
						  __u64 *word, __u32 *mtu)
{
	__s64 hop = READ(d->hop.word);

	if (!hop || takes_turn(&d->hop, now))
		hop = refresh(ctx, d, now);
	if (hop < 0)
		return hop == -HOP_NO_ROUTE ? HOP_NO_ROUTE : HOP_NO_NEIGHBOUR;
	*word = hop;
	*mtu = READ(d->hop.mtu);
	return HOP_FOUND;
}

/* is_fresh is true for a client's hop that was looked up a moment ago. */
static __always_inline bool is_fresh(const struct conn *c, __u64 hop, __u32 now)
{
	return hop && !(hop & HOP_GUESS) && (__u16)((now >> 6) - READ(c->hop_age)) < HOP_REFRESH / 64;
}

/* refresh_client looks up a client's hop again, for packets from the VIP (ip_vs's snat_reroute). It returns the hop for
 * this packet, or a negated enum resolved. */
static __noinline __s64 refresh_client(struct context *ctx, struct conn *c, __u32 now)
{
	__u64 kept = READ(c->hop);
	struct way way = {
		.from = c->vaddr, .sport = c->vport, .dport = c->cport, .protocol = c->protocol, .family = c->family,
		.word = kept,
	};
	enum resolved r = look_up(ctx, &c->client, now, &way);

	if (r == HOP_NO_ROUTE)
		return -HOP_NO_ROUTE;
	if (r != HOP_FOUND)
		return kept & ~HOP_GUESS ?: -(__u64)HOP_NO_NEIGHBOUR;

	WRITE_RELEASE(c->hop, way.word); /* after the row of its device */
	WRITE(c->hop_age, (__u16)((now >> 6) - (way.resolving ? HOP_REFRESH / 64 : 0)));
	return way.question ?: way.word;
}

/* resolve_client finds the hop to a connection's client. It is cached in the connection, because each client on the
 * segment has its own. The first value is a guess: the hop that the client's packet came from. */
static __always_inline enum resolved resolve_client(struct context *ctx, struct conn *c, __u32 now,
						    __u64 *word)
{
	__s64 hop = READ(c->hop);

	if (!is_fresh(c, hop, now))
		hop = refresh_client(ctx, c, now);
	if (hop < 0)
		return hop == -HOP_NO_ROUTE ? HOP_NO_ROUTE : HOP_NO_NEIGHBOUR;
	*word = hop;
	return HOP_FOUND;
}

/* confirm_client_hop records that a client's packet came from the MAC to which its replies go. It does so once per
 * lookup of that hop. */
static __always_inline void confirm_client_hop(struct context *ctx, struct conn *c, __u32 now)
{
	__u16 age = (__u16)(now >> 6) - READ(c->hop_age);
	void *data = (void *)(long)ctx->data;
	__u64 kept = READ(c->hop);

	if (!kept || kept & HOP_GUESS || age < HOP_REFRESH / 64 || data + ETH_HLEN > (void *)(long)ctx->data_end)
		return;
	if (mac_word(data + ETH_ALEN) == (kept & HOP_MAC))
		WRITE(c->hop, kept | HOP_GUESS);
}
