package kernel

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// A recordedRun is one line of the recordings of schedulers: which of four servers got each of 40 connections, to one
// VIP or, by a firewall mark, to as many addresses.
//
//	sh-port w=5,3,1,1 -b sh-port | src=10.1.0.2 sport=16100.. vip=10.9.8.61 closed: r2 r1 ...
//	dh fwmark w=1,1,1,1 src=10.1.0.2 sport=10100.. dst=10.8.0.1..40 held: r2 r1 ...
type recordedRun struct {
	marked  bool
	vips    []netip.Addr
	flags   string // ipvsadm's: "-s sh -b sh-port"
	weights []string
	sources []netip.Addr
	port    int // of the first client; each has the next
	closed  bool
	servers []string // r1 to r4, or ERR where the client was refused
}

var runLine = regexp.MustCompile(`^([a-z]+)\S* (fwmark )?w=(\S+) (-b \S+)? *\|? ?src=(\S+) sport=(\d+)\.\. (?:vip|dst)=(\S+) (closed|held): (.*)$`)

func parseRun(line string) (r recordedRun, err error) {
	m := runLine.FindStringSubmatch(strings.TrimSpace(line))
	if m == nil {
		return r, fmt.Errorf("not a run of a scheduler: %q", line)
	}

	r.marked = m[2] != ""
	r.flags = words("-s "+m[1], m[4])
	r.weights = strings.Split(m[3], ",")

	if r.sources, err = parseAddresses(m[5]); err != nil {
		return r, err
	}

	if r.port, err = strconv.Atoi(m[6]); err != nil {
		return r, err
	}

	if r.vips, err = parseAddresses(m[7]); err != nil {
		return r, err
	}

	r.closed = m[8] == "closed"
	r.servers = strings.Fields(m[9])
	return r, nil
}

// parseAddresses reads "10.1.0.2", or "10.1.1.1..40" for 10.1.1.1 to 10.1.1.40.
func parseAddresses(text string) ([]netip.Addr, error) {
	first, count, found := strings.Cut(text, "..")
	a, err := netip.ParseAddr(first)
	if err != nil || !found {
		return []netip.Addr{a}, err
	}

	n, err := strconv.Atoi(count)
	var all []netip.Addr
	for range n {
		all = append(all, a)
		a = a.Next()
	}

	return all, err
}

// setUp returns the commands that make the service and its servers.
func (r recordedRun) setUp() []string {
	service := "-t " + r.vips[0].String() + ":80"
	port := ":80"
	var all []string
	if r.marked {
		service, port = "-f PORT0", "" // a number that no case has had
		all = append(all, fmt.Sprintf("mark PORT0 tcp %s:80/24", r.vips[0]))
	}

	all = append(all, fmt.Sprintf("$ ipvsadm -A %s %s", service, r.flags))
	for i, w := range r.weights {
		all = append(all, fmt.Sprintf("$ ipvsadm -a %s -r 10.2.0.%d%s -m -w %s", service, i+1, port, w))
	}

	return all
}

// connection returns the packets of connection n: opened, and closed by the client or held.
func (r recordedRun) connection(n int) []string {
	client := netip.AddrPortFrom(r.sources[n%len(r.sources)], uint16(r.port+n))
	vip := netip.AddrPortFrom(r.vips[n%len(r.vips)], 80)

	script := "> S,< SA,> A"
	if r.closed {
		script += ",> FA,< FA,> A"
	}

	var all []string
	for _, p := range strings.Split(script, ",") {
		all = append(all, fmt.Sprintf("%s tcp %s %s %s 0", p[:1], client, vip, p[2:]))
	}

	return all
}
