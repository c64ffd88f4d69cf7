/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* What the parts of the short path share: their results, and sending a plain frame by a lane. */
#pragma once

#include "quick/open_lane.h"
#include "tunnel/outer.h"
#include "quick/quick_fullnat.h"
#include "quick/quick_rewrite.h"

/* The short path's functions return a verdict in the lowest byte, one of these, or minus a server's slot: then the
 * packet is counted, and only has to go into that server's tunnel. */
enum quick_result {
	FULL_PATH = 0,                        /* nothing was changed */
	ADMITTED = -(1 << NAME_SLOT_BITS),    /* a SYN that may open a connection; scratch has its service, and its server or 0 */
};

/* touch notes the time of the packet, unless the connection has expired. It is the last check. */
static __always_inline bool touch(struct conn *c, __u64 state, __u32 now)
{
	if (READ(c->seen) == now)
		return true;
	if (expired(c, state, now))
		return false;
	WRITE(c->seen, now);
	return true;
}

static __always_inline bool fits(struct context *ctx, struct plain f, __u32 mtu)
{
	struct packet p = plain_packet(f);

	return p.length <= mtu || wire_length(ctx, &p) <= mtu;
}

/* is_open reports whether a lane is valid for this frame. A lane that redirects also serves frames from other
 * interfaces, such as a bond's other ports. */
static __always_inline bool is_open(struct context *ctx, struct plain f, const struct lane *l, __u64 key,
				    const struct control *k)
{
	return likely(l->key == key) && likely(l->stamp == lane_stamp(k)) &&
	       (likely(l->arrival == lane_arrival(ctx, f.data)) || (l->out && has_own_mac(ctx, mac_word(f.data), k)));
}

/* count_without_lane counts for a server whose slot is too high for a lane of its own, and for FULLNAT. */
static __always_inline void count_without_lane(enum lane_way way, __u32 slot, __u32 length)
{
	count_in(slot, length);
	if (way == LANE_FULLNAT)
		finish(OUTCOME_FORWARD_FULLNAT_IN, 0);
	else
		finish(way == LANE_ROUTE ? OUTCOME_FORWARD_ROUTE : way == LANE_MASQ ? OUTCOME_FORWARD_MASQ_IN : OUTCOME_FORWARD_TUNNEL, 0);
}

static __always_inline void address_by_lane(pair32 *macs, const struct lane *l)
{
	macs[0] = l->macs[0];
	macs[1] = l->macs[1];
	macs[2] = l->macs[2];
}

static __always_inline int lane_verdict(const struct lane *l)
{
	return AT_TC || l->out ? bpf_redirect(l->out, 0) : l->verdict;
}

/* leave_by_lane counts a frame that has its MACs, and returns its verdict. */
static __always_inline int leave_by_lane(struct lane *l, enum lane_way way, __u32 slot, __u32 length)
{
	if (way != LANE_FULLNAT && likely(slot <= lane_mask)) {
		l->packets[way]++;
		l->bytes += length;
	} else {
		count_without_lane(way, slot, length);
	}
	return lane_verdict(l);
}

/* wrap puts a frame into an IPIP tunnel, with the lane's MACs. */
static __always_inline bool wrap(struct context *ctx, struct plain f, const struct lane *l, const struct dest *d)
{
	struct scratch s = { .packet = plain_packet(f) }; /* never reaches memory */
	struct inner in = { .size = ip_header(f) };
	__u64 unused;
	void *frame;

	lower_ttl(ctx, f.data, f.family);
	if (!read_inner_header(ctx, &s, TUNNEL_IPIP, &in) || grow_for_tunnel(ctx, in.size, f.family, TUNNEL_IPIP))
		return false;

	frame = (void *)(long)ctx->data;
	if (frame + ETH_HLEN > (void *)(long)ctx->data_end)
		return false;

	address_by_lane(frame, l);
	return f.family == FAMILY_V4 ? put_outer4(ctx, d, TUNNEL_IPIP, &in, &unused) :
				       put_outer6(ctx, d, TUNNEL_IPIP, &in, &unused);
}

/* is_changing reports whether an ACK may move a connection to another state. */
static __always_inline bool is_changing(struct plain f, __u64 state)
{
	return f.protocol == IPPROTO_TCP && (state & STATE_MASK) != TCP_ESTABLISHED;
}

/* usable_lane returns a server's lane, opened for an established connection with this state word, or NULL if the
 * frame needs the full path. */
static __always_inline struct lane *usable_lane(struct context *ctx, struct plain f, __u64 state, __u32 slot,
						const struct control *k)
{
	struct lane *l = lane_at(slot);

	if (!l || (unlikely(!is_open(ctx, f, l, lane_key(state, f.protocol, slot), k)) &&
		   (is_changing(f, state) || !open_lane(ctx, l, state, f.protocol, slot))))
		return NULL;
	return fits(ctx, f, l->mtu) ? l : NULL;
}

static __always_inline int masquerade(struct context *ctx, struct plain f, struct lane *l, struct conn *c,
				      const union addr *to, __be16 port, __u32 slot, const struct control *k)
{
	__u32 length = plain_length(f);

	confirm_client_hop(ctx, c, READ(k->now));
	address_by_lane(f.data, l);
	if (!rewrite(ctx, f, DESTINATION, to, port))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return leave_by_lane(l, LANE_MASQ, slot, length);
}

static __always_inline int send_bound(struct context *ctx, struct plain f, struct lane *l, struct conn *c, __u32 index,
				      __u64 state, __u32 slot, const struct control *k)
{
	struct dest *d = f.family == FAMILY_V4 ? NULL : dest_at(slot);
	union addr server = { .word[3] = l->addr4 };
	struct binding *b = binding_at(index);
	__u32 length = plain_length(f);
	struct tuple to;

	if (!b || (f.family != FAMILY_V4 && !d))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	note_bound(k);
	to = tuple_to_server(b, d ? &d->addr : &server, state & STATE_FLAG_OWN_PORT ? c->vport : l->port);
	confirm_client_hop(ctx, c, READ(k->now));
	address_by_lane(f.data, l);

	if (!rewrite_both(ctx, f, to))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return leave_by_lane(l, LANE_FULLNAT, slot, length);
}

/* send_by_lane counts a client's packet and sends it to its server. */
static __always_inline int send_by_lane(struct context *ctx, struct plain f, struct lane *l, struct conn *c, __u32 index,
					__u64 state, __u32 slot, const struct control *k)
{
	__u32 length = plain_length(f);
	struct dest *d;

	if (l->way == LANE_STAGE) {
		count_in(slot, length);
		return -(int)slot;
	}

	if (l->way == LANE_ROUTE) {
		lower_ttl(ctx, f.data, f.family);
		address_by_lane(f.data, l);
		return leave_by_lane(l, LANE_ROUTE, slot, length);
	}

	if (f.family == FAMILY_V4 && l->way == LANE_MASQ) {
		union addr to = { .word[3] = l->addr4 };

		return masquerade(ctx, f, l, c, &to, state & STATE_FLAG_OWN_PORT ? c->vport : l->port, slot, k);
	}

	if (has_fullnat && l->way == LANE_FULLNAT)
		return send_bound(ctx, f, l, c, index, state, slot, k);

	d = dest_at(slot);
	if (!d)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	if (!AT_TC && l->way == LANE_IPIP)
		return wrap(ctx, f, l, d) ? leave_by_lane(l, LANE_IPIP, slot, length) : finish(OUTCOME_DROP_RESIZE, XDP_DROP);
	if (f.family == FAMILY_V4)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	return masquerade(ctx, f, l, c, &d->addr, server_port(c, d, state), slot, k);
}

/* is_request reports whether the frame is a client's packet of an entry. Acquire its state first: see likely_conn. */
static __always_inline bool is_request(struct plain f, const struct conn *c)
{
	return PORTS(c, cport) == *(pair32 *)plain_ports(f) && has_kind(f, c) && has_addr(f, SOURCE, &c->client) &&
	       has_addr(f, DESTINATION, &c->vaddr);
}

/* replying_server returns the server of a NAT connection if the frame is its reply, and otherwise NULL.
 * Acquire the state first: see likely_conn. */
static __always_inline struct dest *replying_server(struct plain f, const struct conn *c, __u64 state)
{
	struct dest *d;

	if (c->cport != plain_ports(f)[DESTINATION] || !has_kind(f, c) || !has_addr(f, DESTINATION, &c->client) ||
	    STATE_FORWARD(state) != FORWARD_MASQ || state & STATE_FLAG_SUPERSEDED)
		return NULL;
	d = dest_at(c->dest);
	return d && server_port(c, d, state) == plain_ports(f)[SOURCE] && has_addr(f, SOURCE, &d->addr) ? d : NULL;
}

/* The connection of a reply, by NAT or FULLNAT. */
struct reply {
	struct conn *c;
	struct dest *d; /* NULL: the frame is no reply that the short path can find */
	__u64 state;
	__u32 index;
	bool bound; /* FULLNAT */
};

static __always_inline struct reply find_reply(struct plain f, const struct control *k)
{
	struct reply r = { .index = has_fullnat ? bound_index(f) : 0 };

	if (r.index && (r.c = conn_at(r.index))) {
		r.state = READ_ACQUIRE(r.c->state);
		r.d = bound_server(f, r.c, r.index, r.state);
		r.bound = true;
	} else if ((r.c = conn_of_client(f, DESTINATION, &r.index, k))) {
		r.state = READ_ACQUIRE(r.c->state);
		r.d = replying_server(f, r.c, r.state);
	}

	return r;
}

/* client_device returns the device by which a reply leaves, or NULL if the frame needs the full path. Replies have no
 * lane: each client has a hop of its own. */
static __always_inline struct device *client_device(struct context *ctx, struct plain f, const struct conn *c, __u64 hop,
						    const struct control *k)
{
	struct device *device;

	if (!has_own_mac(ctx, *(__u64 *)f.data & MAC_BITS, k) || !is_fresh(c, hop, READ(k->now)) || is_question(hop))
		return NULL;
	device = device_at(HOP_DEVICE(hop));
	return device && fits(ctx, f, READ(device->mtu)) ? device : NULL;
}

/* send_reply counts a server's packet and sends it to its client. */
static __always_inline int send_reply(struct context *ctx, struct plain f, struct reply r, const struct device *device,
				      __u64 hop)
{
	const struct conn *c = r.c;
	int verdict;

	count_out(r.d, c->dest, plain_length(f));
	verdict = transmit(ctx, f.data, device, hop, 0);
	if (r.bound ? !rewrite_both(ctx, f, tuple_to_client(c)) : !rewrite(ctx, f, SOURCE, &c->vaddr, c->vport))
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);
	return finish(r.bound ? OUTCOME_FORWARD_FULLNAT_OUT : OUTCOME_FORWARD_MASQ_OUT, verdict);
}
