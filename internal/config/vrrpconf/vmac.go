package vrrpconf

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// vmacRows are the keywords that give a VRRP instance a virtual interface, such as use_vmac and use_ipvlan, or name its
// VRF.
var vmacRows = keyword.Table[Builder]{
	parse.Row("use_vmac", "[[name] NAME] [MAC]: an interface with the virtual router's MAC address",
		(*Builder).readVMAC),
	parse.Row("use_vmac_addr", "also for addresses on other interfaces",
		parse.Flag(func(b *Builder) *bool { return &b.instance.VMACAddresses })),
	parse.Row("vmac_xmit_base", "adverts use the underlying interface",
		parse.Flag(func(b *Builder) *bool { return &b.instance.xmitBase })),
	parse.Row("use_ipvlan", "[NAME] [ADDRESS] [bridge|private|vepa]: an ipvlan interface with the address that "+
		"adverts come from; if the kernel refuses it, the parent gets the address",
		parse.Since("0.4.0", "the director creates an ipvlan interface, and adds this address",
			(*Builder).readIPVLAN)),
	parse.Noted("vrf", "name an interface that is in the VRF: adverts and addresses are there then",
		func(b *Builder, s *syntax.Statement) {
			if b.instance.Interface != "" {
				b.Errorf(s, "interface is already set: it is ignored")
				return
			}
			b.instance.VRF = b.Text(s)
		}),
}

// linkOptions reads the options that use_vmac and use_ipvlan have had since keepalived 2.3, and
// returns the other words. An option without its value is the interface's name, as it was before.
func (b *Builder) linkOptions(s *syntax.Statement, v *VMAC) (others []string) {
	for rest := s.Values(); len(rest) > 0; rest = rest[1:] {
		word := rest[0]
		hasValue := len(rest) > 1 && !isMAC(rest[1])
		switch {
		case word == "netlink_notify_msg":
			b.Note(s, word+" does nothing")
		case word == "group" && hasValue:
			b.Note(s, "group "+rest[1]+" does nothing: the interface is in the default group")
			rest = rest[1:]
		case word == "name" && hasValue && parse.IsInterfaceName(rest[1]):
			v.Name = rest[1]
			rest = rest[1:]
		default:
			others = append(others, word)
		}
	}

	return others
}

func (b *Builder) readVMAC(s *syntax.Statement) {
	v := &VMAC{At: s.At}
	for _, word := range b.linkOptions(s, v) {
		switch {
		case isMAC(word):
			if strings.HasPrefix(strings.ToLower(word), "00:00:5e:00:0") {
				b.Errorf(s, "%s: expected a MAC address that VRRP does not reserve", word)
				continue
			}
			b.Note(s, word+": the virtual router has its own MAC address, by which the data path knows its frames")
			v.MAC = word
		case v.Name != "":
			b.Errorf(s, "%q: expected [NAME] [MAC]", word)
		case !parse.IsInterfaceName(word):
			b.Errorf(s, "%q: expected the name of an interface, %d letters at most", word, parse.MaxInterfaceName)
		default:
			v.Name = word
		}
	}

	b.instance.VMAC = v
}

// isMAC reports whether word is a MAC address. It may have only five bytes, and then the VRID is the sixth.
func isMAC(word string) bool {
	if strings.Count(word, ":") == 4 {
		word += ":00"
	}
	mac, err := net.ParseMAC(word)
	return err == nil && len(mac) == 6
}

func (b *Builder) readIPVLAN(s *syntax.Statement) {
	v := &VMAC{At: s.At, IPVLAN: true, Mode: "bridge"}
	for _, word := range b.linkOptions(s, v) {
		text := word
		switch {
		case strings.Contains(word, "/"): // It has a length already.
		case strings.Contains(word, ":"):
			text += "/128"
		case strings.Contains(word, "."):
			text += "/32"
		}

		prefix, err := netip.ParsePrefix(text)
		switch {
		case err == nil:
			v.Addr = prefix
		case slices.Contains([]string{"bridge", "private", "vepa"}, word):
			v.Mode = word
		case v.Name != "" || len(word) > parse.MaxInterfaceName:
			b.Errorf(s, "%q: expected [NAME] [ADDRESS] [bridge|private|vepa]", word)
		default:
			v.Name = word
		}
	}

	b.instance.VMAC = v
}
