package pools

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// tcpChecks are the kinds of check that open a TCP connection.
var tcpChecks = []checker.Kind{checker.KindTCP, checker.KindHTTP, checker.KindSSL, checker.KindSMTP}

func isMySQL(c checker.Check) bool { return c.Dialog != nil && c.Dialog.Protocol == "mysql" }

// probeEndpoint returns where quick probes of a server connect, and whether one of its checks connects there too. The
// address is not valid if the server is not probed.
//
// The first choice is the port that clients reach. But with DR and TUN a server may listen there on
// the VIP alone, so a check on another port comes before an untested address. MySQL is left to its
// checks: a stalled director may complete a probe's handshake, and MySQL counts such connections until it
// blocks the host.
func probeEndpoint(vs *config.VirtualServer, rs *config.RealServer) (to checker.Endpoint, checked bool) {
	if vs.Template.Flags&lvs.QuickProbe == 0 || slices.ContainsFunc(rs.Checks, isMySQL) {
		return to, false
	}

	clientAddr := rs.Destination.Addr
	if clientAddr.Port() == 0 && len(vs.Services) > 0 {
		clientAddr = netip.AddrPortFrom(clientAddr.Addr(), vs.Services[0].Addr.Port())
	}

	// Take the first check on the port that clients reach, or else the first check on any port.
	for i := range rs.Checks {
		c := &rs.Checks[i]
		isBetter := c.Addr == clientAddr && to.Addr != clientAddr
		if slices.Contains(tcpChecks, c.Kind) && (!checked || isBetter) {
			to = c.Endpoint
			checked = true
		}
	}

	untested := to.Addr != clientAddr && clientAddr.Port() != 0
	if untested && (!checked || rs.Destination.Forwarding.Translates()) {
		return checker.Endpoint{Addr: clientAddr}, false
	}

	// The probe must leave bind_port to the check.
	to.Bind = netip.AddrPortFrom(to.Bind.Addr(), 0)
	return to, checked
}
