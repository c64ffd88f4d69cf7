package proxyconf

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// stricterReading warns of a list of networks in another program's syntax, and returns the reading
// that admits fewer clients.
func stricterReading(l *line, list []netip.Prefix, denies bool) []netip.Prefix {
	masked, reasons := route.Doubts(model.Condition{On: model.Source, Networks: list})
	for _, reason := range reasons {
		l.Warn("%s", reason)
	}

	warnOfHostBits(l)

	exceptions := l.Statement().Exceptions(list)
	if len(exceptions) == 0 && l.Statement().NegatesAddress() {
		l.Warn("! begins a comment, and makes no exception here: list only the others, or begin the comment with #")
	}

	for _, p := range exceptions {
		if denies {
			l.Warn("%v is denied too: ! begins a comment", p)
			continue
		}

		l.Warn("%v counts as an exception, although ! begins a comment: list only the others, or begin the comment with #", p)
		list = without(list, p)
		if len(list) == 0 { // an empty allow would admit all
			list = []netip.Prefix{netip.PrefixFrom(netip.IPv4Unspecified(), 32)}
		}
	}

	if denies {
		return masked.Networks
	}

	return list
}

// warnOfHostBits warns of a network whose length has lost a digit. People do write 192.0.2.7/24 on
// purpose, as "ip address" prints it.
func warnOfHostBits(l *line) {
	for _, word := range l.Statement().Values() {
		p, err := netip.ParsePrefix(word)
		if err == nil && p != p.Masked() && p.Bits() < p.Addr().BitLen()/4 {
			l.Warn("%v counts as all of %v: check its length", p, p.Masked())
		}
	}
}

// without returns the networks that cover list, apart from p.
func without(list []netip.Prefix, p netip.Prefix) (rest []netip.Prefix) {
	for _, n := range list {
		if !n.Overlaps(p) {
			rest = append(rest, n)
			continue
		}

		for bit := n.Bits(); bit < p.Bits(); bit++ {
			bytes := p.Addr().AsSlice()
			bytes[bit/8] ^= 0x80 >> (bit % 8)
			other, _ := netip.AddrFromSlice(bytes)
			rest = append(rest, netip.PrefixFrom(other, bit+1).Masked())
		}
	}

	return rest
}
