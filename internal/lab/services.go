package lab

import (
	"context"
	"fmt"
	"os"
	"strings"
)

// localHost is the host number of FULLNAT's local address on the front network.
const localHost = 200

// writeServices writes the keepalived.conf of each director of a lab with Config.Services.
func (l *Lab) writeServices(context.Context) error {
	for _, node := range l.Topology.directors {
		text := fmt.Sprintf("global_defs {\n    router_id %s\n}\n%s", node, l.Config.services())
		if err := os.WriteFile(l.DirectorFile(node), []byte(text), 0o644); err != nil {
			return fmt.Errorf("write the services: %w", err)
		}
	}

	return nil
}

// services returns the VRRP instances of two directors, and a virtual server for each VIP.
func (c Config) services() (text string) {
	if c.Directors > 1 {
		text = c.vrrp()
	}

	t := plan(c)
	method := strings.ToUpper(string(c.Mode))
	if c.Mode == FNAT {
		text += "\nlocal_address_group local {\n"
		for _, prefix := range frontNet.only(c.Family).Prefixes {
			text += fmt.Sprintf("    %v\n", host(prefix, localHost))
		}
		text = text + "}\n"
		method = method + "\n    laddr_group_name local"
	}

	for _, family := range []Family{V4, V6} {
		if !t.VIP(family).IsValid() {
			continue
		}

		var servers strings.Builder
		for _, rs := range Servers {
			fmt.Fprintf(&servers, siteServer, t.Addr(rs, family), tcpPorts[0], 1)
		}

		text += fmt.Sprintf(siteService, t.VIP(family), tcpPorts[0], method, "rr", &servers)
	}

	return text
}
