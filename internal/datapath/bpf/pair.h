/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The pair of veth devices (see local.h) as a way round, for packets that XDP can't take or send where they are.
 *
 * In: what does not come off a wire may be several frames in one, with a checksum that is yet to be made, and XDP
 * is told of neither. Such packets are left to TC ingress, which sends them to the pair (ingress.h): on that way
 * the kernel cuts them up and makes the checksums, and drover_xdp at its end sees them as a wire would have them.
 * Their destination MAC, which has been looked at, names the interface that they came in by.
 *
 * Out: a device that is not known to take frames from XDP gets them from TC, at the pair's other end. Until then
 * their source MAC names the device's row. */
#pragma once

#include "table.h"

/* What names something in a MAC, as it lies on the wire: 0e:d7 and 32 bits. */
#define NAMING_MAC 0xd70eULL
#define MAC_NAMING(value) (NAMING_MAC | (__u64)(value) << 16)
#define NAMES(mac) (((mac) & 0xffff) == NAMING_MAC)
#define NAMED(mac) ((__u32)((mac) >> 16))

/* With the row of a device: GRO joins no packets whose MACs differ. */
#define ALONE 0x100
#define NAMED_ROW(mac) (NAMED(mac) & 0xff)
_Static_assert(MAX_DEVICES <= 0x100, "a row has more than a byte");

/* Interfaces that are met otherwise than by XDP alone. */
#define MEET_AT_TC 1  /* packets of services and connections go by the pair */
#define MEET_AT_XDP 2 /* for Go: the user says that its frames are ready */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 1024);
	__type(key, __u32); /* interface index */
	__type(value, __u32);
} meetings SEC(".maps"); /* Go */

/* An end that is none: the packet is on its way to the pair, and is judged there. */
#define LEFT_TO_TC (OUTCOMES << 8 | XDP_PASS)

/* from_here tells whether the packet was made on this host: see local.h. */
static __always_inline bool from_here(const struct packet *p)
{
	struct control *k = control();

	return k && READ(k->inner) && READ(k->inner) == p->in;
}

/* went_round tells whether the packet was seen before, by the interface that it came in by. */
static __always_inline bool went_round(const struct packet *p)
{
	return NAMES(p->mac) && from_here(p);
}

/* may_be_ours tells whether a packet of TCP or UDP, hashed, has to go by the pair. It may be one too many: what the
 * data path passes there comes back. */
static __always_inline bool may_be_ours(const struct packet *p, const struct control *k)
{
	union addr destination = p->destination; /* Linux 6.1 takes keys from the stack, and not from memory of an argument */
	__u32 slot;

	return READ(k->uses) & USES_HOST_MARKS || is_virtual(&destination) || find(p, &slot);
}

static __always_inline bool met_at_tc(__u32 ifindex, const struct control *k)
{
	__u32 *meeting;

	if (!(READ(k->uses) & USES_PAIR(ifindex)) || !READ(k->outer))
		return false;
	meeting = bpf_map_lookup_elem(&meetings, &ifindex);
	return meeting && *meeting == MEET_AT_TC;
}

/* leave_to_tc tells whether the packet, hashed, is left to TC. What went round gets the interface back that it came
 * in by. */
__noinline int leave_to_tc(struct packet *p)
{
	struct control *k = control();
	__u64 *mac;
	__u32 in;

	if (!p || !k)
		return 0;
	if (!went_round(p))
		return met_at_tc(p->in, k) && may_be_ours(p, k);
	in = NAMED(p->mac);
	p->in = in;
	mac = bpf_map_lookup_elem(&ingress_macs, &in);
	p->mac = mac ? READ(*mac) & MAC_BITS : 0;
	return 0;
}

/* put_out gives the verdict for a frame that leaves by a device, whose row it is. */
static __always_inline int put_out(struct context *ctx, const struct device *d, __u32 row)
{
	struct control *k = control();
	void *data = (void *)(long)ctx->data;
	__u64 mac;

	if (READ(d->flags) & DEVICE_TAKES || !k || !READ(k->inner) || data + ETH_HLEN > (void *)(long)ctx->data_end)
		return bpf_redirect(d->ifindex, 0);
	if (row & ALONE)
		row |= bpf_get_prandom_u32() << 9;
	mac = MAC_NAMING(row);
	*(__u16 *)(data + 6) = (__u16)mac;
	*(__u32 *)(data + 8) = (__u32)(mac >> 16);
	return bpf_redirect(READ(k->inner), 0);
}
