package lab

import (
	"fmt"
	"strings"
)

// Templates for the VRRP configuration of two directors. Each address family has an instance. All are in one sync
// group, because replies must return through the director that forwarded the requests.
const (
	vrrpInstance = `
vrrp_instance VI_%[1]s {
    interface eth0
    virtual_router_id %[2]d
    version 3
    advert_int %[5]s
    @director1 priority 150
    @director2 priority 100
    virtual_ipaddress {
%[3]s    }
%[4]s}
`
	vrrpBack = `    virtual_ipaddress_excluded {
        %s dev eth1
    }
    track_interface {
        eth1
    }
`
)

// vrrp returns a keepalived.conf with the VRRP instances of two directors. It includes c.Keepalived if that is set.
func (c Config) vrrp() string {
	var text strings.Builder
	if c.Keepalived != "" {
		fmt.Fprintf(&text, "include %s\n", c.Keepalived)
	}

	t := plan(c)
	interval := "0.1"
	if c.Services { // people study this lab, so a busy machine must not move its VIPs
		interval = "0.5"
	}

	var members []string
	for i, vip := range t.VIPs {
		name := "4"
		addresses := fmt.Sprintf("        %v\n", vip)
		if vip.Is6() { // RFC 9568, Section 5.2.9: the first is link-local
			name = "6"
			addresses = "        fe80::100/64\n" + addresses
		}

		back := ""
		if i < len(t.Gateways) && t.Gateways[i] != vip {
			back = fmt.Sprintf(vrrpBack, t.Gateways[i])
		}

		fmt.Fprintf(&text, vrrpInstance, name, 51+i, addresses, back, interval)
		members = append(members, "VI_"+name)
	}

	if c.Services && len(members) == 1 { // a sync group would ignore the weights of trackers
		return text.String()
	}

	fmt.Fprintf(&text, "\nvrrp_sync_group VIPS {\n    group {\n        %s\n    }\n}\n",
		strings.Join(members, "\n        "))
	return text.String()
}
