// SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause)
/* Frames that XDP sent and a driver refused. That happens after the XDP program has ended, and only the kernel's
 * tracepoints tell of it (include/trace/events/xdp.h). They fire for every XDP program on the machine. */
#include "forward/pause.h"

char _license[] SEC("license") = "Dual BSD/GPL";

#define ENOSYS 38

const volatile __u64 own_network = 0; /* the cookie of the director's network namespace */

/* What we read of the kernel's types. The loader finds the real offsets. */
struct net {
	__u64 net_cookie;
} __attribute__((preserve_access_index));

typedef struct {
	struct net *net;
} __attribute__((preserve_access_index)) possible_net_t;

struct net_device {
	int ifindex;
	possible_net_t nd_net;
} __attribute__((preserve_access_index));

/* Whether the last redirect that failed on this CPU has been counted. Most drivers report it again, as an exception. */
struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, bool);
} counted_redirects SEC(".maps");

static __always_inline bool *counted_redirect(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&counted_redirects, &zero);
}

/* runs_ours reports whether a device's XDP program is this director's. */
static __always_inline bool runs_ours(const struct net_device *device)
{
	return device->nd_net.net->net_cookie == own_network && interface_of_port(device->ifindex);
}

static __always_inline void count_dropped(const struct sending *s)
{
	struct refusal key = { .ifindex = s->ifindex, .error = s->error };
	__u32 outcome = OUTCOME_DROP_DEVICE;
	__u64 *total = bpf_map_lookup_elem(&outcomes, &outcome);
	__u64 *count = bpf_map_lookup_elem(&refusals, &key);
	__u64 zero = 0;

	if (total)
		*total += s->dropped;

	if (!count) {
		bpf_map_update_elem(&refusals, &key, &zero, BPF_NOEXIST);
		count = bpf_map_lookup_elem(&refusals, &key);
	}

	if (count)
		__sync_fetch_and_add(count, s->dropped);
}

static __always_inline void report(const struct sending *s)
{
	judge_sending(s);
	if (s->dropped)
		count_dropped(s);
}

/* The kernel did not queue a redirected frame. */
SEC("tp_btf/xdp_redirect_err")
int redirect_failed(__u64 *arguments)
{
	const struct net_device *from = (void *)arguments[0];
	struct sending s = { .ifindex = arguments[6], .failure = FAILED_REDIRECT_TO, .error = -arguments[3], .dropped = 1 };
	bool *counted = counted_redirect();

	if (!counted || !runs_ours(from))
		return 0;
	*counted = true;
	report(&s);
	return 0;
}

/* A driver has been handed the queued frames, and may have dropped some. */
SEC("tp_btf/xdp_devmap_xmit")
int queue_flushed(__u64 *arguments)
{
	const struct net_device *from = (void *)arguments[0];
	const struct net_device *to = (void *)arguments[1];
	struct sending s = {
		.failure = FAILED_REDIRECT_TO, .sent = arguments[2], .dropped = arguments[3], .error = -arguments[4],
	};
	struct trouble *t = the_trouble();

	if (!t || (!s.dropped && !READ(t->ongoing)) || !runs_ours(from))
		return 0;

	s.ifindex = to->ifindex;
	report(&s);
	return 0;
}

/* A driver could not do what the program said. ixgbevf, for one, knows no redirect. */
SEC("tp_btf/xdp_exception")
int verdict_failed(__u64 *arguments)
{
	const struct net_device *device = (void *)arguments[0];
	struct sending s = { .ifindex = device->ifindex, .failure = FAILED_TX, .dropped = 1 };
	bool *counted = counted_redirect();
	__u32 verdict = arguments[2];

	if ((verdict != XDP_TX && verdict != XDP_REDIRECT) || !counted || !runs_ours(device))
		return 0;

	if (verdict == XDP_REDIRECT) {
		if (*counted) {
			*counted = false;
			return 0;
		}
		s.failure = FAILED_REDIRECT;
		s.error = ENOSYS;
	}

	report(&s);
	return 0;
}
