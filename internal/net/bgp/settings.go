package bgp

import (
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"

	"github.com/osrg/gobgp/v4/api"
)

// MaxPassword is the length in bytes of the longest MD5 password that Linux takes (TCP_MD5SIG_MAXKEYLEN).
const MaxPassword = 80

// routerID returns the session's BGP identifier. For an IPv6 session, the identifier is a hash, in a range that every
// router accepts.
func (s *Settings) routerID() (netip.Addr, error) {
	if s.RouterID.IsValid() {
		return s.RouterID, nil
	}

	source := s.Source
	if !source.IsValid() {
		conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(s.Neighbor)) // sends nothing
		if err != nil {
			return netip.Addr{}, fmt.Errorf("find our address towards it: %w", err)
		}
		defer conn.Close()
		source = conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
	}

	if source.Is4() {
		return source, nil
	}

	sum := sha256.Sum256(source.AsSlice())
	return netip.AddrFrom4([4]byte{1 + sum[0]%126, sum[1], sum[2], sum[3]}), nil
}

func (s *Settings) peer() *api.Peer {
	const (
		retrySeconds    = 2 // GoBGP's least
		deferralSeconds = 2 // how long a restart waits for the router's routes, which we don't need
	)

	hold := uint64(s.HoldTime.Seconds())
	graceful := s.GracefulRestart > 0
	p := &api.Peer{
		Conf: &api.PeerConf{
			NeighborAddress: s.Neighbor.Addr().String(),
			PeerAsn:         s.RemoteAS,
			AuthPassword:    s.Password,
		},
		Timers: &api.Timers{Config: &api.TimersConfig{
			ConnectRetry:      retrySeconds,
			HoldTime:          hold,
			KeepaliveInterval: hold / 3,
		}},
		Transport:    &api.Transport{RemotePort: uint32(s.Neighbor.Port())},
		EbgpMultihop: &api.EbgpMultihop{Enabled: s.TTL > 0, MultihopTtl: uint32(s.TTL)},
		// A router with TTL security (RFC 5082) takes only 255. With less, bird lets the session
		// come up and then ignores it. We demand nothing of the router's TTL.
		TtlSecurity: &api.TtlSecurity{Enabled: s.TTL == 0, TtlMin: 1},
		// The data path forwards without a process, so each start is a restart that has kept its forwarding state.
		GracefulRestart: &api.GracefulRestart{
			Enabled:         graceful,
			LocalRestarting: graceful,
			RestartTime:     uint32(s.GracefulRestart.Seconds()),
			DeferralTime:    deferralSeconds,
		},
	}

	if s.Source.IsValid() {
		p.Transport.LocalAddress = s.Source.String()
	}

	for afi, used := range map[api.Family_Afi]bool{api.Family_AFI_IP: s.IPv4, api.Family_AFI_IP6: s.IPv6} {
		if used {
			p.AfiSafis = append(p.AfiSafis, &api.AfiSafi{
				Config: &api.AfiSafiConfig{
					Family:  &api.Family{Afi: afi, Safi: api.Family_SAFI_UNICAST},
					Enabled: true,
				},
				MpGracefulRestart: &api.MpGracefulRestart{Config: &api.MpGracefulRestartConfig{Enabled: graceful}},
			})
		}
	}

	return p
}
