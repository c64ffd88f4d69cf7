package datapath

import (
	"fmt"

	"github.com/cilium/ebpf"
)

// Counter counts the packets that got one verdict for one reason. Each packet is in exactly one counter, and also in
// "drop device" if a driver refuses it afterwards. "answer cookie_alone" is a part of "answer syn_cookie".
type Counter struct {
	Name    string `json:"name"`
	Verdict string `json:"verdict"` // pass | forward | hold | answer | drop
	Help    string `json:"help"`
	Value   uint64 `json:"value"`
}

const (
	verdictPass    = "pass"
	verdictForward = "forward"
	verdictHold    = "hold"
	verdictAnswer  = "answer"
	verdictDrop    = "drop"
)

// counters describes every outcome of the programs, in the order in which they are shown.
var counters = []struct {
	outcome directorOutcome
	Counter
}{
	{directorOutcomeOUTCOME_PASS_OTHER, Counter{
		Name:    "other",
		Verdict: verdictPass,
		Help:    "not IPv4 or IPv6: ARP, VLAN-tagged, ...",
	}},
	{directorOutcomeOUTCOME_PASS_PROTOCOL, Counter{
		Name:    "protocol",
		Verdict: verdictPass,
		Help:    "echo and other protocols",
	}},
	{directorOutcomeOUTCOME_PASS_MALFORMED, Counter{
		Name:    "malformed",
		Verdict: verdictPass,
		Help:    "wrong lengths: the host refuses them",
	}},
	{directorOutcomeOUTCOME_PASS_NOT_OURS, Counter{
		Name:    "not_ours",
		Verdict: verdictPass,
		Help:    "for no service and no connection",
	}},
	{directorOutcomeOUTCOME_PASS_NO_CONN, Counter{
		Name:    "no_connection",
		Verdict: verdictPass,
		Help:    "TCP or SCTP to a service, of no known connection and without SYN or INIT: the host refuses it",
	}},
	{directorOutcomeOUTCOME_PASS_OTHERHOST, Counter{
		Name:    "other_host",
		Verdict: verdictPass,
		Help:    "for a service, but the frame has another machine's MAC address",
	}},
	{directorOutcomeOUTCOME_PASS_LOCAL_SERVER, Counter{
		Name:    "local_server",
		Verdict: verdictPass,
		Help:    "to a server on this host",
	}},
	{directorOutcomeOUTCOME_PASS_STANDBY, Counter{
		Name:    "standby",
		Verdict: verdictPass,
		Help:    "for a VIP on standby here: the packet is for this host's own server",
	}},
	{directorOutcomeOUTCOME_FORWARD_ROUTE, Counter{
		Name:    "route",
		Verdict: verdictForward,
		Help:    "to a server by direct routing",
	}},
	{directorOutcomeOUTCOME_FORWARD_MASQ_IN, Counter{
		Name:    "masq_in",
		Verdict: verdictForward,
		Help:    "to a server by NAT",
	}},
	{directorOutcomeOUTCOME_FORWARD_MASQ_OUT, Counter{
		Name:    "masq_out",
		Verdict: verdictForward,
		Help:    "a server's reply to the client by NAT",
	}},
	{directorOutcomeOUTCOME_FORWARD_FULLNAT_IN, Counter{
		Name:    "fullnat_in",
		Verdict: verdictForward,
		Help:    "to a server by FULLNAT or NAT64",
	}},
	{directorOutcomeOUTCOME_FORWARD_FULLNAT_OUT, Counter{
		Name:    "fullnat_out",
		Verdict: verdictForward,
		Help:    "a server's reply to the client by FULLNAT or NAT64",
	}},
	{directorOutcomeOUTCOME_FORWARD_ICMP, Counter{
		Name:    "icmp",
		Verdict: verdictForward,
		Help:    "an ICMP error that followed its connection",
	}},
	{directorOutcomeOUTCOME_FORWARD_FRAGMENT, Counter{
		Name:    "fragment",
		Verdict: verdictForward,
		Help:    "a later fragment that followed its first",
	}},
	{directorOutcomeOUTCOME_FORWARD_STATELESS, Counter{
		Name:    "stateless",
		Verdict: verdictForward,
		Help:    "by direct routing or a tunnel without an entry, because the table is full",
	}},
	{directorOutcomeOUTCOME_FORWARD_TUNNEL, Counter{
		Name:    "tunnel",
		Verdict: verdictForward,
		Help:    "to a server in a tunnel",
	}},
	{directorOutcomeOUTCOME_FORWARD_LOCAL_CLIENT, Counter{
		Name:    "local_client",
		Verdict: verdictForward,
		Help:    "a server's reply to a client on this host",
	}},
	{directorOutcomeOUTCOME_HOLD_FRAGMENT, Counter{
		Name:    "fragment",
		Verdict: verdictHold,
		Help:    "a fragment that waits for the first one of its packet",
	}},
	{directorOutcomeOUTCOME_HOLD_REPLAY, Counter{
		Name:    "replay",
		Verdict: verdictHold,
		Help:    "a first fragment, forwarded together with those that waited for it",
	}},
	{directorOutcomeOUTCOME_HOLD_CUT, Counter{
		Name:    "cut",
		Verdict: verdictHold,
		Help:    "larger than the MTU, and forwarded in fragments",
	}},
	{directorOutcomeOUTCOME_ANSWER_UNREACHABLE, Counter{
		Name:    "unreachable",
		Verdict: verdictAnswer,
		Help:    "port unreachable: no server accepts connections",
	}},
	{directorOutcomeOUTCOME_ANSWER_TIME_EXCEEDED, Counter{
		Name:    "time_exceeded",
		Verdict: verdictAnswer,
		Help:    "TTL or hop limit used up",
	}},
	{directorOutcomeOUTCOME_ANSWER_TOO_BIG, Counter{
		Name:    "too_big",
		Verdict: verdictAnswer,
		Help:    "larger than the MTU towards the server",
	}},
	{directorOutcomeOUTCOME_ANSWER_RESET, Counter{
		Name:    "reset",
		Verdict: verdictAnswer,
		Help:    "RST: drover drain ended the connection, the SYN proxy gave up, or an announced VIP has no such connection",
	}},
	{directorOutcomeOUTCOME_ANSWER_SYN_COOKIE, Counter{
		Name:    "syn_cookie",
		Verdict: verdictAnswer,
		Help:    "a SYN that the SYN proxy answered, or its keep-alive to a client whose server is out",
	}},
	{directorOutcomeOUTCOME_ANSWER_COOKIE_ALONE, Counter{
		Name:    "cookie_alone",
		Verdict: verdictAnswer,
		Help:    "of syn_cookie: the SYN-ACK won't be repeated, because a flood fills the SYN proxy's table",
	}},
	{directorOutcomeOUTCOME_ANSWER_SYN_ACK_AGAIN, Counter{
		Name:    "syn_ack_again",
		Verdict: verdictAnswer,
		Help:    "a SYN-ACK that the SYN proxy repeated, because its client was silent",
	}},
	{directorOutcomeOUTCOME_ANSWER_ASK_NEIGHBOUR, Counter{
		Name:    "ask_neighbour",
		Verdict: verdictAnswer,
		Help:    "used to ask a silent next hop for its MAC address again",
	}},
	{directorOutcomeOUTCOME_DROP_SERVER_GONE, Counter{
		Name:    "server_gone",
		Verdict: verdictDrop,
		Help:    "the connection's server was deleted",
	}},
	{directorOutcomeOUTCOME_DROP_NO_ROUTE, Counter{
		Name:    "no_route",
		Verdict: verdictDrop,
		Help:    "no route to the server or client",
	}},
	{directorOutcomeOUTCOME_DROP_NO_NEIGHBOUR, Counter{
		Name:    "no_neighbour",
		Verdict: verdictDrop,
		Help:    "waiting for the next hop's MAC address",
	}},
	{directorOutcomeOUTCOME_DROP_TABLE_FULL, Counter{
		Name:    "table_full",
		Verdict: verdictDrop,
		Help:    "the connection table is full, and NAT needs an entry",
	}},
	{directorOutcomeOUTCOME_DROP_BUCKET_FULL, Counter{
		Name:    "bucket_full",
		Verdict: verdictDrop,
		Help:    "no free slot for a new connection in its part of the table",
	}},
	{directorOutcomeOUTCOME_DROP_CONTENDED, Counter{
		Name:    "contended",
		Verdict: verdictDrop,
		Help:    "two CPUs or FTP servers opened the same connection, or its service was changing",
	}},
	{directorOutcomeOUTCOME_DROP_RATE_LIMIT, Counter{
		Name:    "rate_limit",
		Verdict: verdictDrop,
		Help:    "too many ICMP errors: over the limit",
	}},
	{directorOutcomeOUTCOME_DROP_FRAGMENT, Counter{
		Name:    "fragment",
		Verdict: verdictDrop,
		Help:    "a later fragment whose first one was not seen in time, or one that exceeds the MTU and can't be cut",
	}},
	{directorOutcomeOUTCOME_DROP_OPTIONS, Counter{
		Name:    "options",
		Verdict: verdictDrop,
		Help:    "for a VIP, with a source route, or with IP options or extension headers that are malformed or too long",
	}},
	{directorOutcomeOUTCOME_DROP_NO_SOURCE, Counter{
		Name:    "no_source",
		Verdict: verdictDrop,
		Help:    "for a tunnel or FULLNAT, but the director has no address towards the server",
	}},
	{directorOutcomeOUTCOME_DROP_NO_PORT, Counter{
		Name:    "no_port",
		Verdict: verdictDrop,
		Help:    "FULLNAT has no free port towards the server: add local addresses",
	}},
	{directorOutcomeOUTCOME_DROP_NAT64, Counter{
		Name:    "nat64",
		Verdict: verdictDrop,
		Help:    "an ICMP error or a UDP fragment that has no translation into the other family",
	}},
	{directorOutcomeOUTCOME_DROP_TUNNEL_MTU, Counter{
		Name:    "tunnel_mtu",
		Verdict: verdictDrop,
		Help:    "too large for its tunnel, and its sender can't be informed",
	}},
	{directorOutcomeOUTCOME_DROP_TUNNEL_ERROR, Counter{
		Name:    "tunnel_error",
		Verdict: verdictDrop,
		Help:    "an ICMP error about a tunnel, for no known connection; its MTU was noted",
	}},
	{directorOutcomeOUTCOME_DROP_LOOPBACK, Counter{
		Name:    "loopback",
		Verdict: verdictDrop,
		Help:    "from outside, by NAT to a server on a loopback address: as with ip_vs, use -g",
	}},
	{directorOutcomeOUTCOME_DROP_HALF_OPEN, Counter{
		Name:    "half_open",
		Verdict: verdictDrop,
		Help:    "too many half-open connections, and NAT needs an entry in the table",
	}},
	{directorOutcomeOUTCOME_DROP_OVERLOAD, Counter{
		Name:    "overload",
		Verdict: verdictDrop,
		Help:    "a new connection, dropped by the tune drop_packet",
	}},
	{directorOutcomeOUTCOME_DROP_ACCESS, Counter{
		Name:    "access",
		Verdict: verdictDrop,
		Help:    "denied by an access rule: see drover acl list",
	}},
	{directorOutcomeOUTCOME_DROP_LIMIT, Counter{
		Name:    "limit",
		Verdict: verdictDrop,
		Help:    "its source opens more connections than drover acl limit allows",
	}},
	{directorOutcomeOUTCOME_DROP_LEASE, Counter{
		Name:    "lease",
		Verdict: verdictDrop,
		Help:    "a request for a VIP's MAC address while this host's director is dead or hangs",
	}},
	{directorOutcomeOUTCOME_DROP_AWAIT, Counter{
		Name:    "await",
		Verdict: verdictDrop,
		Help:    "a VIP moves or has several directors: its connection is not synced yet, or it came to the former director; the client sends again",
	}},
	{directorOutcomeOUTCOME_DROP_WAIT, Counter{
		Name:    "wait",
		Verdict: verdictDrop,
		Help:    "a new connection while the database's primary moves: the client sends again",
	}},
	{directorOutcomeOUTCOME_DROP_HANDSHAKE, Counter{
		Name:    "handshake",
		Verdict: verdictDrop,
		Help:    "SYN proxy or PROXY protocol: a duplicate, or too early for the handshake with the server",
	}},
	{directorOutcomeOUTCOME_DROP_REFUSAL, Counter{
		Name:    "refusal",
		Verdict: verdictDrop,
		Help:    "a server's first refusal of a SYN, held back by quick_probe: the client sends again",
	}},
	{directorOutcomeOUTCOME_DROP_DEVICE, Counter{
		Name:    "device",
		Verdict: verdictDrop,
		Help:    "given to a device's driver, which did not send it",
	}},
	{directorOutcomeOUTCOME_DROP_FORGED, Counter{
		Name:    "forged",
		Verdict: verdictDrop,
		Help:    "from outside, with the source MAC address that Drover uses between XDP and TC, or with over two priority tags",
	}},
	{directorOutcomeOUTCOME_DROP_RESIZE, Counter{
		Name:    "resize",
		Verdict: verdictDrop,
		Help:    "the kernel can't add headers: it is out of memory, or the packet already has a tunnel's offloads",
	}},
	{directorOutcomeOUTCOME_DROP_INTERNAL, Counter{
		Name:    "internal",
		Verdict: verdictDrop,
		Help:    "a bug in Drover: please report it",
	}},
}

// readCounters returns the packet counter of each outcome, summed over all CPUs.
func readCounters(outcomes, lanes *ebpf.Map) ([]Counter, error) {
	quick, err := laneCounters(lanes)
	if err != nil {
		return nil, err
	}

	all := make([]Counter, 0, len(counters))
	for _, described := range counters {
		c := described.Counter
		c.Value = quick[described.outcome]

		var each []uint64
		if err := outcomes.Lookup(uint32(described.outcome), &each); err != nil {
			return nil, fmt.Errorf("read the counters: %w", err)
		}

		for _, n := range each {
			c.Value += n
		}

		all = append(all, c)
	}

	return all, nil
}
