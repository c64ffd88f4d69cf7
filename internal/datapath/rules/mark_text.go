package rules

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// MarkFlags holds the flags of "drover mark add".
type MarkFlags struct {
	mark, family string
	spec         MarkSpec
}

// AddTo registers the flags.
func (f *MarkFlags) AddTo(flags *pflag.FlagSet) {
	flags.StringVar(&f.mark, "mark", "", "mark to set; with /MASK only these bits")
	flags.StringVar(&f.spec.Protocol, "proto", "", "tcp, udp or sctp (default: all)")
	flags.StringVar(&f.family, "family", "", "4 or 6, for rules without an address (default: both)")
	flags.StringVar(&f.spec.Destination, "dst", "", "destination address or prefix")
	flags.StringVar(&f.spec.Ports, "dport", "", "destination port or range")
	flags.StringVar(&f.spec.Source, "src", "", "source address or prefix")
	flags.StringVar(&f.spec.SourcePorts, "sport", "", "source port or range")
	flags.StringVar(&f.spec.Interface, "in", "", "interface on which the packets arrive")
}

// Rule builds a mark rule from the flags.
func (f *MarkFlags) Rule() (lvs.MarkRule, error) {
	value, mask, err := parseMark(f.mark)
	if err != nil {
		return lvs.MarkRule{}, control.Invalid("mark", "%v", err)
	}

	family, ok := map[string]lvs.Family{"": 0, "4": lvs.IPv4, "6": lvs.IPv6}[f.family]
	if !ok {
		return lvs.MarkRule{}, control.Invalid("family", "--family %s: expected 4 or 6", f.family)
	}

	spec := f.spec
	spec.Mark = &value
	spec.Mask = &mask
	spec.Family = family

	return spec.rule()
}

// parseMark parses "N" or "N/MASK", in decimal or in hexadecimal with 0x.
func parseMark(text string) (value, mask uint32, err error) {
	number, of, masked := strings.Cut(text, "/")
	v, err := strconv.ParseUint(number, 0, 32)
	m := uint64(0xffffffff)
	if err == nil && masked {
		m, err = strconv.ParseUint(of, 0, 32)
	}
	if err != nil {
		return 0, 0, fmt.Errorf("--mark %q: expected N or N/MASK, 32 bits", text)
	}

	return uint32(v), uint32(m), nil
}

// MarkText formats a mark as "N", or as "0xN/0xMASK" if the mask is not all ones.
func MarkText(value, mask uint32) string {
	if mask == math.MaxUint32 {
		return strconv.FormatUint(uint64(value), 10)
	}
	return fmt.Sprintf("%#x/%#x", value, mask)
}

// FormatMark formats a rule as the flags of "drover mark add".
func FormatMark(r lvs.MarkRule) string {
	words := []string{"--mark", MarkText(r.Value, r.Mask)}
	if r.Only != 0 && !r.Destination.IsValid() && !r.Source.IsValid() {
		words = append(words, "--family", fmt.Sprint(uint8(r.Only)))
	}

	for _, w := range []struct{ flag, value string }{
		{"--proto", protocolText(r.Protocol)},
		{"--dst", prefixText(r.Destination)},
		{"--dport", r.Ports.String()},
		{"--src", prefixText(r.Source)},
		{"--sport", r.SourcePorts.String()},
		{"--in", r.Interface},
	} {
		if w.value != "" {
			words = append(words, w.flag, w.value)
		}
	}

	return strings.Join(words, " ")
}
