package verdict

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/lab"
)

// misbehave returns a change of the application on one server, or on all.
func misbehave(d dice, s Site, does Behaviour) Change {
	return Change{
		Machines:    d.servers(s),
		Fact:        BadApplication,
		Text:        string(does),
		Application: Application{Does: does, Percent: 100},
	}
}

// drawCertificate installs a certificate that clients reject.
func drawCertificate(d dice, s Site) Change {
	return misbehave(d, s, pick(d, WrongName, Expired, UnknownIssuer))
}

// drawPlainPort has the TLS clients of some servers reach plain HTTP. With DR and TUN the director can't change the
// port, so there the server's own setting is wrong.
func drawPlainPort(d dice, s Site) Change {
	if !s.Mode.Translates() {
		return misbehave(d, s, SpeaksPlain)
	}

	servers := d.servers(s)
	return Change{
		Machines: onDirector,
		Fact:     Port,
		Text:     fmt.Sprint("port ", plainPort, " for ", servers),
		Edit: func(v *Service) {
			for _, node := range servers {
				v.Servers[slices.Index(lab.Servers, node)].Port = plainPort
			}
		},
	}
}

// drawBehindTLS hangs the application, while the web server in front of it still completes each TLS handshake.
func drawBehindTLS(d dice, s Site) Change { return misbehave(d, s, Stalls) }

// drawGreeting makes MariaDB send an error in place of its greeting.
func drawGreeting(d dice, s Site) Change { return misbehave(d, s, pick(d, RefusesHosts, IsFull)) }

// drawDatagram makes a UDP program silent, or has it reply from the wrong address.
func drawDatagram(d dice, s Site) Change { return misbehave(d, s, pick(d, Stalls, WrongSource)) }

// drawFragments drops fragments, before conntrack could reassemble them.
func drawFragments(d dice, s Site) Change {
	return script(d.siteMachines(s), Filter,
		"nft 'table inet fragments { chain c { type filter hook prerouting priority -450; %s drop; }; }'",
		inFamily(s, "ip frag-off & 0x1fff != 0", "exthdr frag exists"))
}

// drawWebSocket breaks the WebSockets of a server, whose pages still work.
func drawWebSocket(d dice, s Site) Change {
	return misbehave(d, s, pick(d, CutsOff, CutsOff, RefusesUpgrade))
}
