package vrrp

import (
	"net/netip"
	"slices"
	"strconv"
)

// A Mismatch says how the sender of an advert is configured differently from this host.
type Mismatch struct {
	Sender netip.Addr `json:"sender"`
	// Foreign means that the sender has our virtual_router_id but none of our VIPs, as another cluster would.
	Foreign bool   `json:"foreign,omitempty"`
	Setting string `json:"setting,omitempty"` // the keyword of keepalived.conf that differs
	Ours    string `json:"ours,omitempty"`    // its values; absent for a password
	Theirs  string `json:"theirs,omitempty"`
}

// Concerns reports whether an advert has our VRID, or one of our VIPs. Link-local addresses don't count, because
// unrelated routers share them.
func (e *Expected) Concerns(a *Advert) bool { return a.VRID == e.VRID || e.sharesVIP(a) }

func (e *Expected) sharesVIP(a *Advert) bool {
	onlyLinkLocal := !slices.ContainsFunc(e.Addresses, netip.Addr.IsGlobalUnicast)
	return slices.ContainsFunc(a.Addresses, func(vip netip.Addr) bool {
		return slices.Contains(e.Addresses, vip) && (onlyLinkLocal || !vip.IsLinkLocalUnicast())
	})
}

// Mismatch returns the first setting in which the advert a, parsed from d, differs from ours. It returns the zero value
// if all match.
func (e *Expected) Mismatch(d *Datagram, a *Advert) Mismatch {
	differs := func(setting, ours, theirs string) Mismatch {
		return Mismatch{Sender: d.Source, Setting: setting, Ours: ours, Theirs: theirs}
	}

	switch {
	case a.VRID != e.VRID:
		return differs("virtual_router_id", strconv.Itoa(int(e.VRID)), strconv.Itoa(int(a.VRID)))
	case len(a.Addresses) > 0 && len(e.Addresses) > 0 && !e.sharesVIP(a):
		ours := e.Addresses[len(e.Addresses)-1]
		theirs := a.Addresses[len(a.Addresses)-1]
		m := differs("virtual_ipaddress", ours.String(), theirs.String())
		m.Foreign = true
		return m
	case a.Version != e.Version:
		return differs("version", strconv.Itoa(e.Version), strconv.Itoa(a.Version))
	case a.Version == 2 && a.Auth != e.Auth:
		return differs("auth_type", e.Auth.String(), a.Auth.String())
	case a.Version == 2 && a.Auth == AuthPass && a.Password != e.Password:
		return differs("auth_pass", "", "")
	case a.Version == 2 && a.Interval != e.Interval:
		return differs("advert_int", e.Interval.String(), a.Interval.String())
	case e.checkCast(d, a) != nil && len(e.Peers) > 0:
		return differs("unicast_peer", "unicast", "multicast")
	case e.checkCast(d, a) != nil:
		return differs("unicast_peer", "multicast", "unicast")
	}

	return Mismatch{}
}
