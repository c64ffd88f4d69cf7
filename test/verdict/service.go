package verdict

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Service is the site's virtual_server block.
type Service struct {
	Method       lab.Mode
	Scheduler    string
	DelayLoop    int  // seconds
	LocalAddress bool // FULLNAT has a local_address_group
	Extra        string
	Servers      [3]RealServer
}

// A RealServer is a real_server block. Its TCP_CHECK always goes to the application's port.
type RealServer struct {
	Port, Weight int
	Extra        string
}

// keepalivedConf returns a director's file. Only a site with a client_check uses the key.
func (s Site) keepalivedConf(name string, v Service, keyFile string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "global_defs {\n router_id %s\n}\n", name)

	if s.Checked {
		fmt.Fprintf(&b, "drover {\n machines {\n  key_file %s\n", keyFile)
		if s.hasPeer() {
			fmt.Fprintf(&b, "  director %v\n  director %v\n",
				s.host(frontNet, directorHost), s.host(frontNet, peerHost))
		}

		b.WriteString(" }\n}\n")
		v.Extra += "\n client_check http://www.example.com/10000" // a first page of 10 kB
	}

	if v.LocalAddress {
		fmt.Fprintf(&b, "local_address_group local {\n %v eth0\n}\n", s.host(frontNet, localHost))
		v.Extra += "\n laddr_group_name local"
	}

	fmt.Fprintf(&b, "virtual_server %v %d {\n protocol TCP\n lb_kind %s\n lb_algo %s\n delay_loop %d\n %s\n",
		s.vip(), port, strings.ToUpper(string(v.Method)), v.Scheduler, v.DelayLoop, v.Extra)
	for i, node := range s.Servers {
		r := v.Servers[i]
		fmt.Fprintf(&b, " real_server %v %d {\n  weight %d\n  %s\n", s.server(node), r.Port, r.Weight, r.Extra)
		fmt.Fprintf(&b, "  TCP_CHECK {\n   connect_port %d\n   connect_timeout 2\n   retry 1\n   delay_before_retry 1\n  }\n }\n", port)
	}

	return b.String() + "}\n"
}
