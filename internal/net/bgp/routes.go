package bgp

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"time"

	"github.com/osrg/gobgp/v4/api"
	"github.com/osrg/gobgp/v4/pkg/apiutil"
	wire "github.com/osrg/gobgp/v4/pkg/packet/bgp"
)

// Attributes are the path attributes of a route.
type Attributes struct {
	NextHop     netip.Addr // invalid: the session's local address
	Communities []uint32
	MED         *uint32
	// LastResort makes routers prefer any other route. They use this one while they have none.
	LastResort bool
}

const (
	// prepends is how much longer the AS path of a last resort is: more than the way through a fabric of five stages.
	prepends = 7
	// gracefulShutdown is the community that asks a router for its lowest local preference (RFC 8326).
	gracefulShutdown = 0xFFFF0000
)

// Announce makes these host routes the session's only ones, and sends the differences. After an
// error, the next call tries again what has failed.
func (s *Session) Announce(routes map[netip.Addr]Attributes) (failed error) {
	if !maps.EqualFunc(s.routes, routes, func(a, b Attributes) bool { return reflect.DeepEqual(a, b) }) {
		if err := s.awaitEstablished(); err != nil {
			return err
		}
	}

	for addr, was := range s.routes {
		if _, stays := routes[addr]; stays {
			continue
		}

		paths, err := s.settings.pathOf(addr, was)
		if err == nil {
			err = s.speaker.DeletePath(apiutil.DeletePathRequest{Paths: paths})
		}
		if err != nil {
			failed = fmt.Errorf("withdraw %s: %w", addr, err)
			continue
		}

		delete(s.routes, addr)
	}

	for addr, attributes := range routes {
		if was, sent := s.routes[addr]; sent && reflect.DeepEqual(was, attributes) {
			continue
		}

		paths, err := s.settings.pathOf(addr, attributes)
		if err == nil {
			_, err = s.speaker.AddPath(apiutil.AddPathRequest{Paths: paths})
		}
		if err != nil {
			failed = fmt.Errorf("announce %s: %w", addr, err)
			continue
		}

		s.routes[addr] = attributes
	}

	return failed
}

// awaitEstablished waits until GoBGP sends changes on a session that it has reported as up. It
// sends its table and the report before it stores the new state, and never sends a route that is
// added in between.
func (s *Session) awaitEstablished() error {
	for deadline := time.Now().Add(time.Second); s.State().Up; time.Sleep(time.Millisecond) {
		var state api.PeerState_SessionState
		err := s.speaker.ListPeer(context.Background(), &api.ListPeerRequest{}, func(p *api.Peer) {
			state = p.GetState().GetSessionState()
		})
		switch {
		case err != nil:
			return fmt.Errorf("read the session's state: %w", err)
		case state != api.PeerState_SESSION_STATE_OPENCONFIRM:
			return nil
		case time.Now().After(deadline):
			return errors.New("the session is not established yet")
		}
	}

	return nil
}

func (s *Settings) pathOf(addr netip.Addr, a Attributes) ([]*apiutil.Path, error) {
	family := wire.RF_IPv6_UC
	hop := netip.IPv6Unspecified()
	if addr.Is4() {
		family = wire.RF_IPv4_UC
		hop = netip.IPv4Unspecified()
	}

	if a.NextHop.IsValid() {
		hop = a.NextHop
	}

	prefix, err := wire.NewIPAddrPrefix(netip.PrefixFrom(addr, addr.BitLen()))
	reach, badHop := wire.NewPathAttributeMpReachNLRI(family, []wire.PathNLRI{{NLRI: prefix}}, hop) // GoBGP makes it NEXT_HOP for IPv4
	attributes := []wire.PathAttributeInterface{wire.NewPathAttributeOrigin(wire.BGP_ORIGIN_ATTR_TYPE_IGP), reach}
	if a.LastResort {
		a.Communities = slices.Concat(a.Communities, []uint32{gracefulShutdown})
		attributes = append(attributes, s.demotion())
	}

	if len(a.Communities) > 0 {
		attributes = append(attributes, wire.NewPathAttributeCommunities(a.Communities))
	}
	if a.MED != nil {
		attributes = append(attributes, wire.NewPathAttributeMultiExitDisc(*a.MED))
	}

	return []*apiutil.Path{{Family: family, Nlri: prefix, Attrs: attributes}}, errors.Join(err, badHop)
}

// demotion returns the attribute that ranks a route last. A router in our own AS would treat a
// longer path as a loop, and one in another gets no local preference (RFC 4271, Sections 9.1.2 and
// 5.1.5).
func (s *Settings) demotion() wire.PathAttributeInterface {
	if s.LocalAS == s.RemoteAS {
		return wire.NewPathAttributeLocalPref(0)
	}
	path := wire.NewAs4PathParam(wire.BGP_ASPATH_ATTR_TYPE_SEQ, slices.Repeat([]uint32{s.LocalAS}, prepends))
	return wire.NewPathAttributeAsPath([]wire.AsPathParamInterface{path})
}
