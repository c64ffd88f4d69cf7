package connsync

import (
	"fmt"
	"net"
	"net/netip"
)

// openPeer opens the socket of a Peer. It binds the wildcard address, so that it receives unicast as well as multicast.
func openPeer(o *PeerOptions) (transport, error) {
	var on *net.Interface
	if o.Interface != "" {
		var err error
		if on, err = net.InterfaceByName(o.Interface); err != nil {
			return nil, fmt.Errorf("interface %q: %w", o.Interface, err)
		}
	}

	if len(o.Peers) > 0 {
		return openSocket(on, anyAddress(o.Peers[0].Addr(), o.Port), o.Peers)
	}

	group := []netip.AddrPort{netip.AddrPortFrom(o.Group, o.Port)}
	return openSocket(on, anyAddress(o.Group, o.Port), group, joinGroup, func(s *socket) error {
		return s.multicast(defaultTTL)
	})
}
