package doctor

import "github.com/drover-lvs/drover/internal/doctor/probe"

// A sessionCache keeps the socket for ARP open for a Watch, which asks for its VIPs every few
// seconds: closing a packet socket blocks for milliseconds. It does not keep the others, because
// each IP packet of the host would pass their filters.
type sessionCache struct{ arp *probe.Session }

type keptSession struct{ *probe.Session }

func (keptSession) Close() error { return nil }

func (c *sessionCache) open(arpOnly bool) (_ network, err error) {
	switch {
	case !arpOnly:
		return openNetwork(false)
	case c.arp == nil:
		c.arp, err = probe.Open(true)
	default:
		c.arp.Discard()
	}

	return keptSession{c.arp}, err
}

func (c *sessionCache) close() {
	if c.arp != nil {
		c.arp.Close()
	}
}
