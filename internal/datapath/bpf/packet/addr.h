/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* Addresses of both families. */
#pragma once

#include <linux/bpf.h>
#include <linux/types.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

/* Both families in 16 bytes; IPv4 as ::ffff:a.b.c.d (RFC 4291, Section 2.5.5.2). */
union addr {
	__u8 byte[16];
	__be32 word[4];
	__u64 half[2];
};

#define FAMILY_V4 4
#define FAMILY_V6 6
#define FAMILY_TEMPLATE 0x80 /* ORed into the family of a persistence template, so that no packet matches it */
#define IS_V6(family) ((family) & 2)
