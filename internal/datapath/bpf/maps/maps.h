/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* All maps, each with a note on who writes it. Go sets the sizes marked "load" before loading. The maps listed in
 * map_groups.go start smaller than declared here. */
#pragma once

#include <stdbool.h>

#include "maps/origin.h"
#include "maps/outcomes.h"
#include "packet/packet.h"
#include "maps/types.h"

/* Set before loading. */
const volatile __u32 conn_capacity = 1024;  /* entries of conns that may be used, 1..capacity */
const volatile __u32 bucket_mask = 511;     /* buckets - 1 */
const volatile __u64 hash_seed = 0;         /* random, so that nobody can choose collisions */
const volatile __u32 splicing = 1;          /* splices has its full size; otherwise the verifier drops that code */

/* A transaction writes all services a second time, under the next epoch. */
#define MAX_SERVICES 131072
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, 2 * MAX_SERVICES);
	__type(key, struct service_key);
	__type(value, struct service);
} services SEC(".maps"); /* Go */

/* The VIPs, each with its number of services. A fragment has no ports, so only its address shows whether it is ours. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, MAX_SERVICES);
	__type(key, union addr);
	__type(value, __u32);
} virtuals SEC(".maps"); /* Go */

/* VIPs that another director holds. Packets for them pass to the host. All other VIPs are ours. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, MAX_SERVICES);
	__type(key, union addr);
	__type(value, __u32); /* see is_leaving */
} standby SEC(".maps"); /* Go */

/* When each VIP's lease ends, by CLOCK_BOOTTIME: see hook/lease.h. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, MAX_SERVICES);
	__type(key, union addr);
	__type(value, __u64); /* ns */
} leases SEC(".maps"); /* Go */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 524288);
	__type(key, __u32);
	__type(value, struct chunk);
} blocks SEC(".maps"); /* Go; the cursor in a block's head: programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 131072);
	__type(key, __u32);
	__type(value, struct dest);
} dests SEC(".maps"); /* Go */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 131072);
	__type(key, __u32);
	__type(value, struct dest_conns);
} dest_conns SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 131072);
	__type(key, __u32);
	__type(value, __u64);
} dest_persistent SEC(".maps"); /* programs: a server's templates */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 4096); /* row 0 is reserved */
	__type(key, __u32);
	__type(value, struct timeouts);
} timeout_sets SEC(".maps"); /* Go; a row in use is not written any more */

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 131072);
	__type(key, __u32);
	__type(value, struct stats);
} dest_stats SEC(".maps"); /* programs */

/* The counters of slots beyond dest_stats. That map can't grow: a copy would miss what is counted meanwhile. */
struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct stats);
} more_stats SEC(".maps"); /* programs */

/* By service: a bit for each group of servers in which a number of connections has changed. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 2 * MAX_SERVICES + 1);
	__type(key, __u32);
	__type(value, __u64);
} dirty_groups SEC(".maps"); /* programs; Go sets all bits with a new list */

/* Each server's raw counters at the last ipvsadm -Z, or when it got its slot. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 131072);
	__type(key, __u32);
	__type(value, struct stats);
} dest_zero SEC(".maps"); /* Go */

/* The least recently used entry is evicted. ip_vs keeps this many per service. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 16384);
	__type(key, struct locality_key);
	__type(value, struct locality);
} localities SEC(".maps"); /* programs: lblc */

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 1024);
	__type(key, struct locality_key);
	__type(value, struct replicas);
} replica_sets SEC(".maps"); /* programs: lblcr */

/* Scratch space for building a new set. */
struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct replicas);
} first_replicas SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1025); /* load: capacity + 1; entry 0 is never used */
	__type(key, __u32);
	__type(value, struct conn);
} conns SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1025); /* load: as conns */
	__type(key, __u32);
	__type(value, struct controller);
} controllers SEC(".maps"); /* programs; of a connection with STATE_FLAG_CONTROLLED, or of FTP data */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 512); /* load: capacity / 2, a power of two */
	__type(key, __u32);
	__type(value, struct bucket);
} buckets SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct pool);
} pool SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, MAX_DEVICES);
	__type(key, __u32);
	__type(value, struct device);
} devices SEC(".maps"); /* Go at load; programs add the rows of devices that routes lead to */

/* The devices that run drover_xdp, each with its interface: itself, or the one that it is a port of. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, MAX_DEVICES);
	__type(key, __u32);
	__type(value, __u32);
} xdp_ports SEC(".maps"); /* Go */

/* The frames that drivers have refused to send. */
struct refusal {
	__u32 ifindex;
	__u32 error; /* errno; 0: the driver gave none */
};

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 1024);
	__type(key, struct refusal);
	__type(value, __u64);
} refusals SEC(".maps"); /* refusals.bpf.c */

/* The MAC of each attached interface by its index, low 48 bits, and INGRESS_VIRTUAL; 0: not checked. */
#define MAX_INGRESS 4096
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, MAX_INGRESS);
	__type(key, __u32);
	__type(value, __u64);
} ingress_macs SEC(".maps"); /* Go; programs, when it has changed */

struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 4096);
	__type(key, union addr);
	__type(value, struct path);
} paths SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct control);
} controls SEC(".maps"); /* the timer, Go */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct sweep);
} sweeps SEC(".maps"); /* the timer */

/* In a map of its own: a write from user space to a value that holds a timer cancels the timer. */
struct timer_value {
	struct bpf_timer timer;
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct timer_value);
} timers SEC(".maps");

/* More rows than there are outcomes, so that a version with more of them counts on in the same map. */
#define OUTCOME_ROWS 64
_Static_assert(OUTCOMES <= OUTCOME_ROWS, "more outcomes than rows");

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, OUTCOME_ROWS);
	__type(key, __u32);
	__type(value, __u64);
} outcomes SEC(".maps"); /* programs */

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct scratch);
} scratches SEC(".maps"); /* programs: what one stage hands to the next */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct origin);
} origins SEC(".maps"); /* Go at load and upgrade; no program */

/* finish counts a packet's outcome. It returns outcome << 8 | verdict, which is passed to end. */
static __always_inline int finish(enum outcome outcome, int verdict)
{
	__u32 key = outcome;
	__u64 *count = bpf_map_lookup_elem(&outcomes, &key);

	if (count)
		(*count)++;
	return verdict | (int)outcome << 8;
}

/* LEFT_TO_TC takes the place of finish's result for a frame that XDP passes without an outcome. TC counts it. */
#define LEFT_TO_TC (OUTCOMES << 8 | XDP_PASS)

static __always_inline struct scratch *scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&scratches, &zero);
}

static __always_inline bool is_virtual(const union addr *a)
{
	return bpf_map_lookup_elem(&virtuals, a);
}

static __always_inline struct control *control(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&controls, &zero);
}

/* is_standby reports whether another director holds the VIP. */
static __always_inline bool is_standby(const union addr *vip, const struct control *k)
{
	return READ(k->uses) & USES_STANDBY && bpf_map_lookup_elem(&standby, vip);
}

#define LEAVING_UNIT 100000000ULL /* ns */

/* is_leaving reports whether this director has just given up a VIP on standby. The VIP's value in standby is the end of
 * that period, in LEAVING_UNIT since boot. */
static __always_inline bool is_leaving(const union addr *vip)
{
	__u32 *until = bpf_map_lookup_elem(&standby, vip);

	return until && bpf_ktime_get_boot_ns() < READ(*until) * LEAVING_UNIT;
}

static __always_inline __u32 tuned(const struct control *k, enum tune tune)
{
	return READ(k->tune[tune]);
}

static __always_inline __u32 now_ms(void)
{
	struct control *c = control();

	return c ? READ(c->now) : 0;
}

#define CLOCK_SKEW 1000 /* ms: another CPU may have stored a later time than the one that we have read */

/* is_within reports whether less than span ms have passed since a time. */
static __always_inline bool is_within(__u32 span, __u32 since, __u32 now)
{
	return now - since + CLOCK_SKEW < span + CLOCK_SKEW;
}
