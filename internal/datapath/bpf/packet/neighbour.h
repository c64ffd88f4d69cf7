/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The packets that resolve a MAC: ARP (RFC 826) and neighbour solicitations (RFC 4861, Section 4.3). */
#pragma once

#include "maps/maps.h"
#include "packet/protocol.h"

struct arp {
	struct ethhdr eth;
	__be16 hardware_type;
	__be16 protocol_type;
	__u8 hardware_length;
	__u8 protocol_length;
	__be16 operation;
	__u8 sender_mac[ETH_ALEN];
	__u8 sender[4];
	__u8 target_mac[ETH_ALEN];
	__u8 target[4];
} __attribute__((packed));

struct ndp {
	struct ethhdr eth;
	struct ipv6hdr ip;
	__u8 type;
	__u8 code;
	__sum16 check;
	__be32 flags;
	union addr target;
} __attribute__((packed));

#define NDP_SOLICITATION 135
