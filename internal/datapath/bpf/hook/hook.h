/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The hook at which a packet arrives. The packet path is compiled twice: for XDP and, with HOOK_TC, for TC.
 *
 * XDP sees single frames, in the driver. TC works on every device, but sees socket buffers: one may hold many
 * segments (GSO), its checksum may be left to the next device, and its VLAN tag is in the metadata.
 *
 * At both hooks, the steps return XDP_PASS, XDP_DROP or the result of a redirect helper. */
#pragma once

#include <stdbool.h>

#include "packet/addr.h"

#define LOOPBACK_IFINDEX 1
#define LINEAR_HEADERS 128 /* bytes of a frame: enough for an ICMPv6 error with the ports that it quotes */

#define VLAN_ID_BITS 12
#define VLAN_ID ((1 << VLAN_ID_BITS) - 1) /* of a tag's control information */

/* Of linux/pkt_cls.h. */
#define TC_ACT_UNSPEC (-1) /* on to the next program, and then to the host */
#define TC_ACT_SHOT 2

#ifdef HOOK_TC
#include "hook/hook_tc.h"
#else
#include "hook/hook_xdp.h"
#endif
