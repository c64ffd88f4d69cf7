package kernel

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// linkMTU is that of both networks, unless a case narrows one.
const linkMTU = 1500

// A sizer makes up a case of packets around each MTU on their way, and of packets that are lost, repeated or overtaken.
type sizer struct {
	*trafficker
	mtu      map[string]int // by link
	overhead int            // of the tunnel
}

// A way is a forwarding method, with the bytes that it puts between the outer IP header and the packet.
type way struct {
	options string
	between int
}

var sizedWays = [][]way{
	{{"-m", 0}},
	{{"-m", 0}, {"-g", 0}},
	{{"-g", 0}, {"-i", 0}},
	{{"-i --tun-type gre", 4}, {"-i --tun-type gre --tun-csum", 8}, {"-i --tun-type gue --tun-port 6080", 12}, {"-i --tun-type gue --tun-port 6080 --tun-csum", 12}},
}

// sizes returns a case's lines.
func sizes(seed uint64) []string {
	c := &commander{Rand: rand.New(rand.NewPCG(seed, 3))}
	t := &trafficker{
		commander: c,
		protocol:  c.one("tcp", "udp", "udp", "sctp"),
		v6:        c.chance(35),
		sources:   4,
		nextPort:  1024 + c.IntN(60000),
	}

	s := &sizer{trafficker: t, mtu: map[string]int{"front": linkMTU, "back": linkMTU}}
	t.name()
	ways := sizedWays[seed%uint64(len(sizedWays))] // a few cases have each kind

	w := ways[c.IntN(len(ways))]
	far := *t
	if strings.HasPrefix(w.options, "-i") {
		far.v6 = t.v6 != c.chance(25)
		s.overhead = ipSize(far.v6) + w.between
	}

	s.narrow()
	t.add("$ ipvsadm -A " + t.service + " -s rr")

	for n := range 2 {
		t.add(fmt.Sprintf("$ ipvsadm -a %s -r %s %s", t.service, far.address(1+n), w.options))
	}

	for range 3 {
		s.converse(w.options == "-m")
	}

	return t.lines
}

func ipSize(v6 bool) int {
	if v6 {
		return ipv6Size
	}
	return ipv4Size
}

// narrow lowers the MTU of a link in most cases. IPv6 keeps its 1,280 bytes, inside a tunnel too.
// For routes see notyet.go.
func (s *sizer) narrow() {
	place := s.one("front", "back", "back")
	choices := []int{linkMTU, 1499, 1400, 1280 + s.overhead}
	s.mtu[place] = choices[s.IntN(len(choices))]
	s.add(fmt.Sprintf("mtu %s %d", place, s.mtu[place]))
}

// converse opens a connection and sends data on it. Of TCP it adds another one, whose segments come in disorder.
func (s *sizer) converse(answered bool) {
	client := s.client()
	flags := "-"
	switch s.protocol {
	case "tcp":
		flags = "PA"
		s.play(client, "> S", "< SA", "> A")
	case "sctp":
		flags = "DATA"
		s.play(client, strings.Split("> INIT,"+sctpHandshake, ",")...) // see sendChunks
	default:
		s.sendSized(">", client, flags, false)
		s.play(client, "> -")
	}

	for range 6 {
		direction := ">"
		if answered && s.chance(50) {
			direction = "<"
		}
		s.sendSized(direction, client, flags, true)
	}

	s.play(client, "> "+flags) // only Drover sees an incomplete datagram, and restarts the timer for it
	if s.protocol == "tcp" {
		script := strings.Split("> S,< SA,> A,> PA,< A,< PA,> A,"+s.one("> FA,< FA,> A", "< FA,> FA,< A", "> RA"), ",")
		s.play(s.client(), disordered(s.Rand, script)...)
	}
}

func (s *sizer) play(client string, script ...string) {
	for _, packet := range script {
		s.send(packet[:1], client, packet[2:])
	}
}

// disordered returns the packets with some lost, some repeated and some overtaken.
func disordered[T any](r *rand.Rand, packets []T) []T {
	all := slices.Clone(packets)
	for range 1 + r.IntN(3) {
		if len(all) < 2 {
			break
		}

		i, j := r.IntN(len(all)), r.IntN(len(all))
		switch r.IntN(4) {
		case 0:
			all = slices.Delete(all, i, i+1)
		case 1:
			all = slices.Insert(all, j, all[i])
		default:
			all[i], all[j] = all[j], all[i]
		}
	}

	return all
}

// sendSized sends a datagram of about the size that fits the way out, or a larger one in fragments.
// Unless it is for an open connection, no fragment is lost: ip_vs schedules a whole datagram, and
// Drover its first fragment.
func (s *sizer) sendSized(direction, client, flags string, open bool) {
	in := s.mtu["front"]
	out := s.mtu["back"] - s.overhead
	if direction == "<" {
		in, out = s.mtu["back"], s.mtu["front"]
	}

	around := []int{out - 1, out, out + 1, out + 8, in, out + s.overhead}
	size := min(s.padded(around[s.IntN(len(around))]), s.padded(in+1)-s.padded(1))
	options := ""
	switch {
	case s.chance(35):
		header := ipSize(s.v6)
		if s.v6 {
			header += fragmentSize
		}

		each := (size - header) &^ 7
		data := s.padded(each + 1 + s.IntN(3*each))
		order := s.order((data+each-1)/each, open && header+each <= out)

		size = ipSize(s.v6) + data
		options = fmt.Sprintf(" fragments=%d:%s", each, order)

	case !s.v6 && s.chance(50):
		options = " nodf"
	}

	payload := size - ipSize(s.v6) - map[string]int{"tcp": 20, "udp": 8, "sctp": 12 + 4}[s.protocol]
	s.add(fmt.Sprintf("%s %s %s %s %s %d%s", direction, s.protocol, client, s.vip, flags, payload, options))
}

// padded rounds a size up to one that the protocol has: SCTP's chunks have whole words.
func (s *sizer) padded(size int) int {
	if s.protocol == "sctp" {
		return (size + 3) &^ 3
	}
	return size
}

// order returns the order in which a datagram's fragments are sent.
func (s *sizer) order(count int, lossy bool) string {
	order := strings.Split("0123456789"[:count], "")
	switch {
	case lossy && s.chance(50):
		order = disordered(s.Rand, order)
	case s.chance(70):
		s.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	}

	return strings.Join(order, "")
}

// isSized reports whether a case has a step of its own for an MTU, or fragments.
func isSized(lines []string) bool {
	return slices.ContainsFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "mtu ") || strings.Contains(line, " fragments=")
	})
}
