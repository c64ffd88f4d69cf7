/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The clock and the settings. */
#pragma once

#include "packet/addr.h"

/* Which features are in use, so that the programs can skip the others. */
#define USES_MARKS 0x1    /* mark_rules has rules */
#define USES_ACCESS 0x2   /* there are access rules */
#define USES_STANDBY 0x4  /* standby has VIPs */
#define USES_FTP 0x8      /* there is a service on port 21 */
#define USES_ANY_PORT 0x10 /* there is a service on port 0 */
#define USES_LOCAL 0x20   /* there is a server on this host, by NAT */
#define USES_LEASES 0x80      /* there is a VIP of a virtual router */
#define USES_HOST_MARKS 0x40 /* there is a firewall-mark service, so marks on local packets matter */
#define USES_BONDS 0x100     /* XDP runs on ports: of a bond, or of Hyper-V's card */
#define USES_TRUNKS 0x200    /* vlan_entrances has VLANs */
#define USES_ASKERS 0x8000   /* programs: a local client has asked another machine; its next packet repairs a lost bit */
/* Older versions use the upper 16 bits. */

#define WATCH_TRACE 0x1
#define WATCH_CAPTURE 0x2

/* The settings of drover tune, by ip_vs's names where it has them (Documentation/networking/ipvs-sysctl.rst). */
enum tune {
	TUNE_AM_DROPRATE,
	TUNE_AMEMTHRESH,
	TUNE_CONN_REUSE_MODE,
	TUNE_DROP_ENTRY,
	TUNE_DROP_PACKET,
	TUNE_EXPIRE_NODEST_CONN,
	TUNE_EXPIRE_QUIESCENT_TEMPLATE,
	TUNE_IGNORE_TUNNELED,
	TUNE_LBLC_EXPIRATION,
	TUNE_LBLCR_EXPIRATION,
	TUNE_NAT_ICMP_SEND,
	TUNE_PMTU_DISC,
	TUNE_RUN_ESTIMATION,
	TUNE_SCHEDULE_ICMP,
	TUNE_SECURE_TCP,
	TUNE_SLOPPY_TCP,
	TUNE_HALF_OPEN_MAX, /* ours: percent of the connection table */
	TUNE_SYNC_VERSION,  /* Go only: the protocol version that ipvsadm's sync daemon sends */
	TUNE_RESCHEDULE_CONN, /* ours: a reused port does not lead to a server that has left */
	TUNE_SLOPPY_SCTP,
	TUNE_BATCH_RATE, /* ours: new connections a second from which a service is busy on a CPU; 0: never */
	TUNES,
};
#define TUNE_ROWS 48

/* What every packet needs, in one map value: the clock, which the timer writes, and the settings, which Go writes
 * through mapped memory. */
#define TCP_STATES 16 /* a power of two; ip_vs has 11 */
struct control {
	__u32 now;             /* ms of CLOCK_MONOTONIC, 32 bits of them */
	__u32 last_dest;       /* the highest slot in use */
	__u32 uses;            /* Go: USES_* */
	__u32 watch;           /* Go: WATCH_* */
	__u32 udp;             /* seconds */
	__u32 overflow;        /* programs: clock, ms, when the table was last full; 0: never */
	__u32 tcp[TCP_STATES]; /* seconds, by state */
	__u32 next_chunk;      /* Go: where the next command's search for free chunks starts */
	__u32 epoch;           /* Go: the epoch of the active services; storing it commits a transaction */
	__u32 marks;           /* Go: the active mark rules: their half << 31 | their number */
	__u32 inner;           /* unused; older programs read it until an upgrade ends */
	__u32 outer;           /* the same */
	__u32 access;          /* Go: number of access rules << 1 | the active half */
	__u32 second;          /* the timer: seconds of CLOCK_MONOTONIC */
	__u32 limit_rate;      /* Go: new connections per second and source; 0: no limit */
	__u32 limit_burst;     /* Go: the burst size for that limit */
	__u32 watch_until;     /* Go: clock, ms, when the watcher's lease ends */
	__u32 tune[TUNE_ROWS]; /* Go: by enum tune; the timer moves modes between 1 and 2 */
	__u32 tunes;           /* Go: how many tunes are initialized; a later version may know more */
	__u32 defence;         /* the timer: DEFENCE_* */
	__u32 drop_rate;       /* the timer: drop every Nth new connection; 0: none */
	__u32 drop_count;      /* programs: new connections seen while drop_rate is set */
	__u32 await;           /* Go: clock, ms, until which peers may still sync connections; the timer resets it to 0 */
	__u32 grown;           /* Go only: the map groups that have their full size (map_groups.go) */
	__u32 changes;         /* counts transactions (Go) and pauses (forward/pause.h); each one invalidates the lanes */
	__u32 cold_table;      /* the timer: 1 if the connections are too many for the cache; see likely_conn */
};

#define DEFENCE_ENTRIES 0x1 /* drop_entry: half-open connections are ended gradually */
#define DEFENCE_STATES 0x2  /* secure_tcp's state table is in use */

/* A service's own timeouts, seconds; 0: control's. */
struct timeouts {
	__u32 udp;
	__u32 tcp[TCP_STATES]; /* by state */
	__u32 pad[3];
};

/* The sweep's state. Only the timer writes it. */
struct sweep {
	__u32 cursor;  /* next row of sets */
	__u32 longest; /* ns, the longest callback */
	__u32 rate_cursor; /* next server to estimate rates of */
	__u32 judged;      /* clock, ms, when the defences were last updated */
	__u64 passes;
	__u64 ticks;
	__u64 most; /* peak of entries in use during this pass, so the pace holds while they expire */
};
