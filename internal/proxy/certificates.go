package proxy

import (
	"cmp"
	"net"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// certificatesFolder is the store of automatic certificates, in the state folder.
const certificatesFolder = "certificates"

// peerService answers the other nodes behind the VIP.
func (p *Proxy) peerService(peers model.Peers) service {
	return service{address: peers.Listen.String(), protocol: "peers", where: "peers", settings: certs.KeyOf(peers), serve: func(l net.Listener) func() {
		go p.certs.ServePeers(l, peers)
		return nil
	}}
}

func judgeCertificates(s *Status, _ *facts) {
	for i := range s.Certificates {
		judgeCertificate(s, &s.Certificates[i])
	}

	for _, u := range s.Uncovered {
		s.add(problem.ProxyNameUncovered, time.Time{}, status.Values{"name": u.Name, "site": u.Site})
	}

	for _, peer := range s.Peers {
		if peer.Error != "" {
			s.add(problem.ProxyPeerFails, peer.ErrorSince, status.Values{"peer": peer.Address, "reason": peer.Error})
		}
	}
}

func judgeCertificate(s *Status, c *certs.Status) {
	name := c.File
	if name == "" {
		name = c.Names[0]
	}

	add := func(code status.Code, since time.Time, key string, date time.Time) {
		values := status.Values{"name": name, "reason": cmp.Or(c.Error, c.StoreError)}
		if key != "" {
			values[key] = certs.Date(date)
		}
		s.add(code, since, values)
	}

	if c.ChainError != "" {
		s.add(problem.ProxyChainBroken, time.Time{}, status.Values{"name": name, "reason": c.ChainError})
	}
	if c.Overdue && c.Error != "" {
		add(problem.ProxyCertificateOverdue, c.ErrorSince, "", time.Time{})
	}

	switch c.State {
	case certs.Expired:
		add(problem.ProxyCertificateExpired, c.NotAfter, "date", c.NotAfter)
	case certs.Ending:
		add(problem.ProxyCertificateEnding, time.Time{}, "date", c.NotAfter)
	case certs.Expiring:
		add(problem.ProxyCertificateExpiring, time.Time{}, "date", c.NotAfter)
	case certs.Early:
		add(problem.ProxyCertificateEarly, time.Time{}, "date", c.NotBefore)
	}

	switch {
	case c.State == certs.Missing && c.Error == "":
		add(problem.ProxyCertificatePending, time.Time{}, "", time.Time{})
	case c.State == certs.Missing:
		add(problem.ProxyCertificateMissing, c.ErrorSince, "retry", c.NextOrder)
	case c.Error != "" && c.File != "":
		add(problem.ProxyCertificateUnusable, c.ErrorSince, "", time.Time{})
	case c.Error != "":
		add(problem.ProxyRenewalFails, c.ErrorSince, "retry", c.NextOrder)
	case c.StoreError != "":
		add(problem.ProxyCertificateUnsaved, time.Time{}, "", time.Time{})
	}
}
