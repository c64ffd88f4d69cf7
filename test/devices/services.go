package devices

import (
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lab"
)

// What a transfer moves each way, in bytes.
const (
	bulk   = 10 << 20
	sample = 256 << 10 // enough for whole GSO packets
)

// A service has one server, for TCP and UDP.
type service struct {
	name, how   string // how: ipvsadm's options
	vip, server netip.AddrPort
	bytes       int
}

// listens returns the address that the server sees its clients ask.
func (v service) listens() netip.AddrPort {
	if v.how == "-m" {
		return v.server
	}
	return v.vip
}

var tunnels = []struct{ name, how string }{
	{"IPIP", "-i"},
	{"GUE", "-i --tun-type gue --tun-port 6080"},
	{"GUE with checksum", "-i --tun-type gue --tun-port 6080 --tun-csum"},
	{"GRE", "-i --tun-type gre"},
	{"GRE with checksum", "-i --tun-type gre --tun-csum"},
}

// services returns those of a row. Each has a port of its own.
func (s *Site) services(row int) (all []service) {
	add := func(name, how string, inner, outer lab.Family, bytes int) {
		vip := netip.AddrPortFrom(vips[inner], uint16(10000+100*row+len(all)))
		port := vip.Port()
		if how == "-m" {
			port += 10000
		}
		all = append(all, service{name, how, vip, netip.AddrPortFrom(s.back[s.rows[row].Out].addr(far, outer), port), bytes})
	}

	for _, f := range families {
		if s.rows[row].Out == Tun {
			add("DR "+string(f), "-g", f, f, sample)
			continue
		}

		add("NAT "+string(f), "-m", f, f, s.Bulk)
		add("DR "+string(f), "-g", f, f, s.Bulk)
		add("TUN "+string(f), "-i", f, f, s.Bulk)
	}

	if !s.rows[row].Tunnels {
		return all
	}

	for _, tunnel := range tunnels {
		for _, inner := range families {
			for _, outer := range families {
				add(fmt.Sprintf("%s %s in %s", tunnel.name, inner, outer), tunnel.how, inner, outer, sample)
			}
		}
	}

	return all
}

// Rules returns the services of all rows, as ipvsadm -R reads them.
func (s *Site) Rules() (rules string) {
	for row := range s.rows {
		for _, v := range s.services(row) {
			for _, protocol := range []string{"-t", "-u"} {
				rules += fmt.Sprintf("-A %s %v -s rr\n-a %[1]s %[2]v -r %v %s\n", protocol, v.vip, v.server, v.how)
			}
		}
	}

	return rules
}

// Keepalived returns the same as a keepalived.conf, for rows without Tunnels.
func (s *Site) Keepalived() (text string) {
	kinds := map[string]string{"-m": "NAT", "-g": "DR", "-i": "TUN"}
	for row := range s.rows {
		for _, v := range s.services(row) {
			for _, protocol := range []string{"TCP", "UDP"} {
				text += fmt.Sprintf("virtual_server %v %d {\n lb_algo rr\n lb_kind %s\n protocol %s\n real_server %v %d {\n  weight 1\n }\n}\n",
					v.vip.Addr(), v.vip.Port(), kinds[v.how], protocol, v.server.Addr(), v.server.Port())
			}
		}
	}

	return text
}
