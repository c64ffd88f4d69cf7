/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Access rules decide which sources may reach the services. Among the rules that cover a source, the longest prefix
 * wins. Within one prefix, the most specific destination wins: port, then VIP, then interface. A source without a
 * rule is allowed.
 *
 * The prefixes split the address space into intervals, and a lookup finds the last interval that starts at or before
 * the source. The interval starts are stored in a tree whose nodes are cache lines: each node holds the first key of
 * 8 nodes in the layer below. An IPv6 source is looked up by its upper 64 bits and, where longer prefixes exist, in
 * a subtree by its lower 64 bits. For IPv4, an index by the first 16 bits usually leads to a single node. The maps
 * are double-buffered: Go builds everything in the inactive half. */
#pragma once

#include "maps/maps.h"

#define ACCESS_NODES 262144 /* per half: 2 keys a prefix, 8 a node, plus leaves and upper layers; and one for each index entry */
#define ACCESS_INDEX 65536  /* in each half */
#define ACCESS_TREES 4096   /* per half: one for each family, and one for each /64 with longer prefixes */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 2 * ACCESS_NODES);
	__type(key, __u32);
	__type(value, struct access_node);
} access_nodes SEC(".maps"); /* Go */

/* The IPv4 index, by /16. A value is one of: a rule (or 0) for the whole /16; ACCESS_LINE with a node, whose up to 8
 * keys hold the low 16 bits of an interval's start << 32 and its rule; or ACCESS_CROWDED, which means search the
 * tree. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 2 * ACCESS_INDEX);
	__type(key, __u32);
	__type(value, __u64); /* an array uses 8 bytes per value anyway */
} access_index SEC(".maps"); /* Go */

#define ACCESS_LINE 0x40000000u
#define ACCESS_CROWDED 0x20000000u

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 2 * ACCESS_TREES);
	__type(key, __u32);
	__type(value, struct access_tree);
} access_trees SEC(".maps"); /* Go */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 2 * MAX_ACCESS_RULES);
	__type(key, __u32);
	__type(value, struct access_rule);
} access_rules SEC(".maps"); /* Go; hits: programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 2 * MAX_ACCESS_REASONS);
	__type(key, __u32);
	__type(value, struct access_reason);
} access_reasons SEC(".maps"); /* Go alone */

static __always_inline __u64 node_key(__u32 node, __u32 i)
{
	struct access_node *n = bpf_map_lookup_elem(&access_nodes, &node);

	return n ? READ(n->key[i % ACCESS_KEYS]) : ~0ull;
}

/* not_above returns 1 if a <= b. It has no branch, because the next step depends on the result. */
static __always_inline __u32 not_above(__u64 a, __u64 b)
{
	__u64 borrow = (~b & a) | (~(b ^ a) & (b - a));

	borrow = borrow >> 63 ^ 1;
	MERGE(borrow); /* otherwise the compiler branches on it, and the verifier walks both paths */
	return borrow;
}

/* last_not_above returns the index of the node's last key that is <= x. */
static __always_inline __u32 last_not_above(const struct access_node *n, __u64 x)
{
	__u32 at = 0;

	at += not_above(READ(n->key[4]), x) << 2;
	at += not_above(READ(n->key[(at + 2) % ACCESS_KEYS]), x) << 1;
	at += not_above(READ(n->key[(at + 1) % ACCESS_KEYS]), x);
	return at;
}

/* search_tree returns what the interval containing x maps to: a rule, a subtree with ACCESS_TREE set, or 0. */
__noinline __u32 search_tree(__u32 tree, __u64 x)
{
	struct access_tree *t = bpf_map_lookup_elem(&access_trees, &tree);
	__u32 i = 0;

	if (!t || !READ(t->layers))
		return 0;

	for (__u32 layer = 0; layer < ACCESS_LAYERS; layer++) {
		__u32 node = READ(t->first[layer]) + i;
		struct access_node *n;

		if (layer >= READ(t->layers))
			break;
		n = bpf_map_lookup_elem(&access_nodes, &node);
		if (!n)
			return 0;
		i = i * ACCESS_KEYS + last_not_above(n, x);
	}

	return node_key(READ(t->leaves) + i / ACCESS_KEYS, i);
}

static __always_inline __u32 search_v4(__u32 half, __u32 address)
{
	__u32 at = half * ACCESS_INDEX + (address >> 16), node;
	__u64 *found = bpf_map_lookup_elem(&access_index, &at);
	struct access_node *n;

	if (!found)
		return 0;

	at = READ(*found);
	if (at & ACCESS_CROWDED)
		return search_tree(half * ACCESS_TREES, address);
	if (!(at & ACCESS_LINE))
		return at;

	node = at & ~ACCESS_LINE;
	n = bpf_map_lookup_elem(&access_nodes, &node);
	if (!n)
		return 0;

	at = last_not_above(n, (__u64)(address & 0xffff) << 32 | 0xffffffff);
	return (__u32)READ(n->key[at % ACCESS_KEYS]);
}

/* rule_of returns the first rule to look at for a source, or 0. */
static __always_inline __u32 rule_of(const union addr *source, __u8 family, __u32 half)
{
	__u32 first_tree = half * ACCESS_TREES, found;

	if (family == FAMILY_V4)
		return search_v4(half, bpf_ntohl(source->word[3]));
	found = search_tree(first_tree + 1, bpf_be64_to_cpu(source->half[0]));
	if (found & ACCESS_TREE)
		found = search_tree(found & ~ACCESS_TREE, bpf_be64_to_cpu(source->half[1]));
	return found;
}

static __always_inline bool rule_matches(const struct access_rule *r, const struct packet *p, __u32 ifindex)
{
	if (r->ifindex && r->ifindex != ifindex)
		return false;
	if (r->flags & ACCESS_VIP &&
	    (r->vip.half[0] != p->destination.half[0] || r->vip.half[1] != p->destination.half[1]))
		return false;
	return !r->protocol || (r->protocol == p->protocol && r->port == p->dport);
}

#define NO_RULE 0
#define RULE_MATCHED 0x80000000u
#define RULE_DENIES 0x40000000u
#define RULE_ROW(found) ((found) & ~(RULE_MATCHED | RULE_DENIES))

/* apply_access_rule checks one rule. If it matches the packet and has not expired, the result is its row with
 * RULE_MATCHED, and with RULE_DENIES if it denies. Otherwise the result is the next rule to check. */
__noinline __u32 apply_access_rule(__u32 row, const struct packet *p, __u32 ifindex)
{
	struct access_rule *r = bpf_map_lookup_elem(&access_rules, &row);
	struct control *k = control();

	if (!r || !p || !k)
		return 0;
	if (!rule_matches(r, p, ifindex) || (r->expires && (__s32)(READ(k->second) - r->expires) >= 0))
		return READ(r->next) & ~RULE_MATCHED;
	return row | RULE_MATCHED | (r->flags & ACCESS_DENY ? RULE_DENIES : 0);
}

struct rule_walk {
	const struct packet *packet;
	__u32 ifindex;
	__u32 first_row; /* of the active half */
	__u32 found;     /* the last result of apply_access_rule */
};

static __always_inline bool is_decided(__u32 found)
{
	return !found || found & RULE_MATCHED;
}

static long try_next_rule(__u32 step, struct rule_walk *w)
{
	w->found = apply_access_rule(w->first_row + w->found, w->packet, w->ifindex);
	return is_decided(w->found) ? 1 : 0;
}

/* try_first_rules tries up to ACCESS_QUICK_TRIES rules, and returns the last result of apply_access_rule. */
static __always_inline __u32 try_first_rules(const struct packet *p, __u32 ifindex, __u32 half)
{
	__u32 found = rule_of(&p->source, p->family, half);

	for (int i = 0; i < ACCESS_QUICK_TRIES && !is_decided(found); i++)
		found = apply_access_rule(half * MAX_ACCESS_RULES + found, p, ifindex);
	return found;
}

static __always_inline void count_hits(__u32 row, __u64 hits)
{
	struct access_rule *r = row != NO_RULE ? bpf_map_lookup_elem(&access_rules, &row) : NULL;

	if (r)
		__sync_fetch_and_add(&r->hits, hits);
}

/* is_denied reports whether the rules deny a packet to a service, and counts the rule's hit. */
__noinline int is_denied(const struct packet *p, __u32 ifindex)
{
	struct control *k = control();
	__u32 half, found;

	if (!p || !k)
		return 0;

	half = READ(k->access) & 1;
	found = try_first_rules(p, ifindex, half);
	if (!is_decided(found)) {
		struct rule_walk w = { p, ifindex, half * MAX_ACCESS_RULES, found };

		bpf_loop(MAX_ACCESS_RULES, try_next_rule, &w, 0);
		found = w.found;
	}

	if (!(found & RULE_MATCHED))
		return 0;

	count_hits(RULE_ROW(found), 1);
	return found & RULE_DENIES ? 1 : 0;
}

/* access_denies is is_denied, but skips the call if no access rules exist. */
static __always_inline bool access_denies(const struct packet *p, const struct control *k)
{
	return READ(k->uses) & USES_ACCESS && is_denied(p, p->in);
}
