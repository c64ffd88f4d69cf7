/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Next hops whose MAC the kernel does not know. Their packets go to bpf_redirect_neigh: the kernel resolves the MAC
 * by ARP or neighbour discovery, and queues the packets until the answer comes.
 *
 * Such an unresolved hop is called a question. In place of a MAC it holds ff:ff and a ticket, the key under which
 * the next hop's address is stored. So it also fits into a frame that XDP hands to TC.
 *
 * A resolved neighbour gets one packet every ASK_KNOWN that way too. The kernel probes a stale entry only if it sends
 * something there itself (RFC 4861, Section 7.3.3), and bpf_fib_lookup does not say that an entry is stale. */
#pragma once

#include "forward/hand_over.h"
#include "table/table.h"

#define AF_INET 2
#define AF_INET6 10

#define QUESTION_MARK 0xffff
#define QUESTION_REPEATED 0x10000 /* the neighbour has not answered so far */
#define TICKET_SHIFT 17

#define ASK_AGAIN 1000  /* ms that a neighbour has for its answer */
#define ASK_GIVE_UP 3000 /* ms after which it is gone, as for the kernel */
#define ASK_FORGET 5000 /* ms without a question, after which its silence is forgotten */
#define ASK_KNOWN 5000  /* ms between two packets that show the kernel that a neighbour is in use */

struct question {
	union addr addr; /* as the kernel has it: IPv4 in the first word */
	__u32 family;    /* AF_INET or AF_INET6 */
	__u32 first;     /* ms, when it was asked first */
	__u32 last;      /* and last */
	__u32 answered;
	__u64 mac; /* the answer, for captures */
};

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 4096);
	__type(key, __u32); /* ticket */
	__type(value, struct question);
} questions SEC(".maps"); /* programs */

static __always_inline bool is_question(__u64 hop)
{
	return (hop & QUESTION_MARK) == QUESTION_MARK;
}

static __always_inline bool is_repeated_question(__u64 hop)
{
	return is_question(hop) && hop & QUESTION_REPEATED;
}

static __always_inline __u32 ticket_of(__u64 hop)
{
	return (hop & HOP_MAC) >> TICKET_SHIFT;
}

/* next_hop_of returns the neighbour that a route leads to. */
static __always_inline union addr next_hop_of(const struct bpf_fib_lookup *fib)
{
	union addr a = { .word = { fib->ipv4_dst } };

	if (fib->family == AF_INET6)
		__builtin_memcpy(&a, fib->ipv6_dst, sizeof(a));
	return a;
}

static __always_inline __u32 ticket_for(const union addr *a, __u32 row)
{
	return ticket_of(mix(mix(mix(hash_seed, a->half[0]), a->half[1]), row));
}

static __always_inline __u64 question_hop(__u32 ticket, __u32 row)
{
	return (__u64)row << 48 | (__u64)ticket << TICKET_SHIFT | QUESTION_MARK;
}

/* What a route lookup works on. It lies in scratch, because lookups end the deepest chains of calls. */
struct lookup {
	struct bpf_fib_lookup fib;
	struct question question;
};

_Static_assert(sizeof(struct lookup) == sizeof(((struct scratch *)0)->lookup), "scratch must fit a struct lookup");

static __always_inline struct question *first_question(struct lookup *l, __u32 now)
{
	l->question = (struct question){ .addr = next_hop_of(&l->fib), .family = l->fib.family, .first = now, .last = now };
	return &l->question;
}

/* question_for returns the unresolved hop for a packet that should wait in the kernel, or 0. If the neighbour stays
 * silent, or its old MAC is still usable, only one packet per second waits there. */
static __always_inline __u64 question_for(struct lookup *l, __u32 row, __u32 now, bool has_mac)
{
	struct question *fresh = first_question(l, now);
	__u32 ticket = ticket_for(&fresh->addr, row);
	__u64 hop = question_hop(ticket, row);
	struct question *q = bpf_map_lookup_elem(&questions, &ticket);
	__s32 age = q ? now - READ(q->last) : 0; /* below 0 if another CPU has read the clock after us */

	if (!q || READ(q->answered) || !same_addr(&q->addr, &fresh->addr) || age >= ASK_FORGET || age <= -ASK_FORGET)
		return bpf_map_update_elem(&questions, &ticket, fresh, BPF_ANY) ? 0 : hop;

	if (age >= ASK_AGAIN) {
		WRITE(q->last, now);
		return hop | QUESTION_REPEATED;
	}

	return has_mac || READ(q->last) != READ(q->first) ? 0 : hop;
}

/* is_gone reports whether a hop has been unresolved for ASK_GIVE_UP. */
static __always_inline bool is_gone(__u64 hop, __u32 now)
{
	__u32 ticket = ticket_of(hop);
	struct question *q = is_repeated_question(hop) ? bpf_map_lookup_elem(&questions, &ticket) : NULL;

	return q && (__s32)(now - READ(q->first)) >= ASK_GIVE_UP;
}

/* note_answer records that a neighbour is resolved. It returns a question if this packet should go through the kernel
 * all the same, or 0. */
static __always_inline __u64 note_answer(struct lookup *l, __u64 mac, __u32 row, __u32 now)
{
	struct question *known = first_question(l, now);
	__u32 ticket = ticket_for(&known->addr, row);
	struct question *q = bpf_map_lookup_elem(&questions, &ticket);
	__s32 age;

	if (!q) {
		known->answered = true;
		known->mac = mac;
		bpf_map_update_elem(&questions, &ticket, known, BPF_NOEXIST);
		return 0;
	}

	if (!same_addr(&q->addr, &known->addr))
		return 0; /* another neighbour has the same ticket */

	if (!READ(q->answered) || READ(q->mac) != mac) {
		WRITE(q->mac, mac);
		WRITE(q->answered, true);
	}

	age = now - READ(q->last);
	if (age < ASK_KNOWN && age > -ASK_KNOWN)
		return 0;

	WRITE(q->last, now);
	return question_hop(ticket, row);
}

/* expected_mac returns the MAC that the kernel will probably send a question's packet to, or 0. It never returns
 * a group address, because bpf_redirect_neigh drops frames that have one. Firewall clusters use such MACs, and a tunnel
 * device's "MAC" may look like one. */
__noinline __u64 expected_mac(__u32 ticket)
{
	struct question *q = bpf_map_lookup_elem(&questions, &ticket);
	__u64 mac = q ? READ(q->mac) : 0;

	return mac & MAC_GROUP ? 0 : mac;
}

#ifdef HOOK_TC
/* ask_kernel returns the verdict for a packet with an unresolved hop: a redirect through the kernel's neighbour
 * code. */
__noinline int ask_kernel(__u32 ifindex, __u32 ticket)
{
	struct question *q = bpf_map_lookup_elem(&questions, &ticket);
	struct bpf_redir_neigh to;

	if (!q) {
		finish(OUTCOME_DROP_NO_NEIGHBOUR, XDP_DROP); /* thousands of newer questions have pushed it out */
		return XDP_DROP;
	}

	to.nh_family = q->family;
	__builtin_memcpy(to.ipv6_nh, &q->addr, sizeof(to.ipv6_nh));
	return bpf_redirect_neigh(ifindex, &to, sizeof(to), 0);
}
#endif
