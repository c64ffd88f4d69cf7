package kernel

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A step is one thing that is done to both directors. A case is a list of steps, one a line, so that it can
// be read, cut shorter, and kept in testdata/cases:
//
//	$ ipvsadm -A -t 192.0.2.1:PORT0 -s rr              a command, also ipvsadm-save and ipvsadm-restore
//	$ ipvsadm -R < "-A -t 192.0.2.1:PORT0\n"           the same with text on its stdin
//	> tcp 203.0.113.5:1025 192.0.2.1:PORT0 SA 10       a client's packet: flags S F R A P U or -, bytes of payload
//	< tcp 203.0.113.5:1025 192.0.2.1:PORT0 SA 10       an answer, of the server that got the client's last packet
//	> sctp 203.0.113.5:1025 192.0.2.1:PORT0 SACK+DATA 8  an SCTP packet: its chunks, and the bytes in each
//	> udp 203.0.113.5:1025 192.0.2.1:PORT0 - 1472 nodf  IPv4 without DF
//	> udp 203.0.113.5:1025 192.0.2.1:PORT0 - 9 options  with IP options, or with IPv6's extension headers
//	> udp 203.0.113.5:1025 192.0.2.1:PORT0 - 2500 fragments=1000:202  of fragments of 1,000 bytes, these in this order
//	mtu back 1400                                      of the link front or back, or of the routes to clients or servers
//	wait 3s
//	mark 5 tcp 192.0.2.1:PORT0                         what is for that port gets this mark, in front of both
//	mark 5 tcp 10.8.0.1:80/24                          the same, for all addresses of a network
//	tune conn_reuse_mode 0                             a sysctl of ip_vs, and the tune of the same name
//
// PORT0 to PORT9 stand for ports that no case has used before: a server that is added again to a service
// comes back with its connections (ip_vs's destination trash), so a trial needs a service of its own.
type step struct {
	program string // "" unless the step is a command
	args    []string
	stdin   string
	packet  *packet
	wait    time.Duration
	setting *setting
}

// A setting is a mark rule, a tune or an MTU.
type setting struct {
	place    string // of an MTU
	mtu      int
	tune     string // "": a mark
	value    string
	protocol string
	vips     netip.Prefix
	port     uint16
}

// tuneDefaults are those that are tried.
var tuneDefaults = map[string]string{
	"conn_reuse_mode":           "1",
	"expire_nodest_conn":        "0",
	"expire_quiescent_template": "0",
	"sloppy_tcp":                "0",
	"sloppy_sctp":               "0",
}

func parseSetting(kind, text string) (*setting, error) {
	words := strings.Fields(text)
	if kind == "tune" && len(words) == 2 && tuneDefaults[words[0]] != "" {
		return &setting{tune: words[0], value: words[1]}, nil
	}
	if kind == "tune" || len(words) != 3 {
		return nil, fmt.Errorf("%s %q: expected mark N PROTOCOL VIP:PORT[/BITS], or tune NAME VALUE", kind, text)
	}

	to, bits, isNetwork := strings.Cut(words[2], "/")
	vip, err := netip.ParseAddrPort(to)
	if err != nil {
		return nil, err
	}

	if !isNetwork {
		bits = strconv.Itoa(vip.Addr().BitLen())
	}

	vips, err := netip.ParsePrefix(vip.Addr().String() + "/" + bits)
	return &setting{value: words[0], protocol: words[1], vips: vips.Masked(), port: vip.Port()}, err
}

// A packet is a TCP segment, a UDP datagram or an SCTP packet. client and vip name the flow in both directions.
type packet struct {
	answer      bool // from the server
	protocol    string
	client, vip netip.AddrPort
	flags       string // of TCP, a letter each; of SCTP, its chunks
	payload     int    // bytes
	noDF        bool
	options     bool
	each        int    // bytes of data in a fragment; 0: it is sent whole
	order       string // the fragments that are sent, a digit each
	id          uint32 // of the fragments
}

var portName = regexp.MustCompile(`PORT(\d)`)

// parseStep reads a line, with ports from base on in place of PORT0, PORT1, ...
func parseStep(line string, base int) (step, error) {
	line = portName.ReplaceAllStringFunc(line, func(name string) string {
		return strconv.Itoa(base + int(name[len(name)-1]-'0'))
	})

	kind, rest, _ := strings.Cut(line, " ")
	switch kind {
	case "$":
		return parseCommand(rest)
	case ">", "<":
		p, err := parsePacket(rest)
		p.answer = kind == "<"
		return step{packet: &p}, err
	case "wait":
		d, err := time.ParseDuration(rest)
		return step{wait: d}, err
	case "mtu":
		set := &setting{}
		_, err := fmt.Sscan(rest, &set.place, &set.mtu)
		return step{setting: set}, err
	case "mark", "tune":
		set, err := parseSetting(kind, rest)
		return step{setting: set}, err
	}

	return step{}, fmt.Errorf("step %q: expected $, >, <, wait, mtu, mark or tune at its beginning", line)
}

func parseCommand(text string) (s step, err error) {
	text, quoted, ok := strings.Cut(text, " < ")
	if ok {
		if s.stdin, err = strconv.Unquote(quoted); err != nil {
			return s, fmt.Errorf("stdin %s: %w", quoted, err)
		}
	}

	words := strings.Fields(text)
	if len(words) == 0 {
		return s, fmt.Errorf("no program in %q", text)
	}

	s.program = words[0]
	s.args = words[1:]
	return s, nil
}

func parsePacket(text string) (p packet, err error) {
	fields := strings.Fields(text)
	if len(fields) == 6 && fields[5] == "options" {
		p.options = true
	} else if len(fields) == 6 {
		p.noDF = true
		if fields[5] != "nodf" {
			if _, err := fmt.Sscanf(fields[5], "fragments=%d:%s", &p.each, &p.order); err != nil {
				return p, fmt.Errorf("packet %q: expected options, nodf or fragments=BYTES:ORDER at its end", text)
			}
		}
	} else if len(fields) != 5 {
		return p, fmt.Errorf("packet %q: expected protocol, client, VIP, flags, bytes of payload", text)
	}

	p.protocol = fields[0]
	p.flags = strings.Trim(fields[3], "-")

	if p.client, err = netip.ParseAddrPort(fields[1]); err != nil {
		return p, err
	}

	if p.vip, err = netip.ParseAddrPort(fields[2]); err != nil {
		return p, err
	}

	p.payload, err = strconv.Atoi(fields[4])
	return p, err
}

// restore returns the line of `ipvsadm -R`.
func restore(program, rules string) string {
	if program == "ipvsadm" {
		program += " -R"
	}
	return "$ " + program + " < " + strconv.Quote(rules)
}
