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
	OnlyPings    bool // the health check does not ask the application, as is common with UDP
	Extra        string
	Servers      [3]RealServer
}

// A RealServer is a real_server block. Its health check always goes to the application's port.
type RealServer struct {
	Port   uint16
	Weight int
	Extra  string
}

// hookPort is where the web hook listens, on each director's loopback interface. No fault cuts a director off from it.
const hookPort = 9099

// A setup has what a director's file needs besides the site.
type setup struct {
	name      string
	keyFile   string // only a site with a client_check uses it
	caFile    string // for HTTPS
	incidents bool   // the web hook gets incidents, and not every event
}

// keepalivedConf returns a director's file.
func (s Site) keepalivedConf(director setup, v Service) string {
	var b strings.Builder
	fmt.Fprintf(&b, "global_defs {\n router_id %s\n}\n", director.name)
	b.WriteString(s.droverBlock(director))

	if s.Checked {
		v.Extra += "\n client_check " + s.clientCheck(director.caFile)
	}

	if v.LocalAddress {
		fmt.Fprintf(&b, "local_address_group local {\n %v eth0\n}\n", s.host(frontNet, localHost))
		v.Extra += "\n laddr_group_name local"
	}

	fmt.Fprintf(&b, "virtual_server %v %d {\n protocol %s\n lb_kind %s\n lb_algo %s\n delay_loop %d\n %s\n",
		s.vip(), s.port(), strings.ToUpper(s.transport()), strings.ToUpper(string(v.Method)), v.Scheduler, v.DelayLoop, v.Extra)
	for i, node := range s.Servers {
		r := v.Servers[i]
		fmt.Fprintf(&b, " real_server %v %d {\n  weight %d\n  %s\n", s.server(node), r.Port, r.Weight, r.Extra)
		fmt.Fprintf(&b, "  %s\n   connect_timeout 2\n   retry 1\n   delay_before_retry 1\n  }\n }\n", s.healthCheck())
	}

	return b.String() + "}\n"
}

func (s Site) droverBlock(director setup) string {
	var b strings.Builder
	fmt.Fprintf(&b, "drover {\n webhook generic http://127.0.0.1:%d/\n", hookPort)
	if director.incidents {
		b.WriteString(" alerts incidents\n")
	}

	if s.Checked {
		fmt.Fprintf(&b, " machines {\n  key_file %s\n", director.keyFile)
		if s.hasPeer() {
			fmt.Fprintf(&b, "  director %v\n  director %v\n", s.host(frontNet, directorHost), s.host(frontNet, peerHost))
		}

		b.WriteString(" }\n")
	}

	return b.String() + "}\n"
}

// clientCheck returns what follows the keyword client_check.
func (s Site) clientCheck(caFile string) string {
	const firstPage = siteName + "/10000" // 10 kB

	switch s.Protocol {
	case HTTPS:
		return fmt.Sprintf("https://%s {\n  verify_certificate\n  ca %s\n }", firstPage, caFile)
	case MariaDB:
		return fmt.Sprint("mysql://", s.service())
	case DNS:
		return "dns://" + zone
	}

	return "http://" + firstPage
}

// healthCheck returns the first lines of a real server's check.
func (s Site) healthCheck() string {
	connectPort := fmt.Sprint("\n   connect_port ", s.port())

	switch {
	case s.Service.OnlyPings:
		return "PING_CHECK {"
	case s.Protocol == DNS:
		return "DNS_CHECK {\n   name " + zone + connectPort
	case s.Protocol == MariaDB:
		return "MYSQL_CHECK {\n   login " + login + "\n   passwd " + password + connectPort
	}

	return "TCP_CHECK {" + connectPort
}
