package forward

import (
	"net/netip"
	"slices"
	"strings"
)

// identifyClient finds the client's address and scheme. They are the connection's, unless a trusted
// proxy has forwarded the request.
func (x *exchange) identifyClient() {
	q := &x.request
	header := x.Request.Header

	q.Client = x.peer.remote
	q.ForwardedFor = x.peer.ip
	q.Scheme = "http"
	if x.Request.TLS != nil {
		q.Scheme = "https"
	}

	x.trusted = x.config.trusts(q.Client.Addr())
	if x.trusted {
		if chain := header.Join("X-Forwarded-For", ", "); chain != "" {
			q.Client = x.config.clientIn(chain, q.Client)
			q.ForwardedFor = x.Request.Text.Concat(chain, ", ", x.peer.ip)
		}

		if name := x.config.clientHeader; name != "" {
			_, named := cutLast(header.Join(name, ","))
			q.Client = x.config.clientIn(named, x.peer.remote)
		}

		// The last value is the trusted proxy's own, if it appends to what a client sent.
		_, last := cutLast(header.Join("X-Forwarded-Proto", ","))
		if scheme := strings.ToLower(last); scheme == "http" || scheme == "https" {
			q.Scheme = scheme
		}
	}

	x.Client = q.Client
}

func (c *Config) trusts(addr netip.Addr) bool {
	return slices.ContainsFunc(c.trusted, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// clientIn returns the last address of an X-Forwarded-For list that is no trusted proxy. The client may have made up
// everything before it.
func (c *Config) clientIn(chain string, client netip.AddrPort) netip.AddrPort {
	for chain != "" && c.trusts(client.Addr()) {
		var last string
		chain, last = cutLast(chain)
		if last == "" {
			continue
		}

		hop := parseAddrPort(last)
		if !hop.IsValid() {
			break
		}

		client = hop
	}

	return client
}

// cutLast splits the last element off a list with commas.
func cutLast(list string) (rest, last string) {
	comma := strings.LastIndexByte(list, ',')
	return list[:max(comma, 0)], strings.TrimSpace(list[comma+1:])
}

// parseAddrPort reads an address with or without a port. It returns the zero value for anything else.
func parseAddrPort(text string) netip.AddrPort {
	a, err := netip.ParseAddrPort(text)
	if err != nil {
		addr, _ := netip.ParseAddr(strings.Trim(text, "[]"))
		a = netip.AddrPortFrom(addr, 0)
	}

	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}
