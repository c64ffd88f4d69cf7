// Package bgp announces host routes to routers, with GoBGP. It opens no port and uses no route that it receives.
//
// Each session has a speaker of its own. So no route can pass from one router to another, and no change to one session
// disturbs the others.
package bgp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/osrg/gobgp/v4/api"
	"github.com/osrg/gobgp/v4/pkg/apiutil"
	wire "github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"github.com/osrg/gobgp/v4/pkg/server"
)

// Settings describe a session. To change one, close the session and open another.
type Settings struct {
	Neighbor          netip.AddrPort
	LocalAS, RemoteAS uint32
	RouterID          netip.Addr // invalid: derived from the source address
	Source            netip.Addr // invalid: the route's source address
	Password          string     // for TCP MD5, or empty
	HoldTime          time.Duration
	TTL               int // 0: 255, for a router on our link
	IPv4, IPv6        bool
	GracefulRestart   time.Duration // 0: off
}

// State is the state of a session.
type State struct {
	Up     bool
	Reason string // why it is down; empty until an attempt has failed
	// IPv4 and IPv6 are the address families that the router accepts.
	IPv4, IPv6 bool
}

// A Session connects to one router, and reconnects until it is closed. State is safe for concurrent use; the other
// methods are not.
type Session struct {
	settings Settings
	speaker  *server.BgpServer
	changed  func()
	unwatch  context.CancelFunc
	routes   map[netip.Addr]Attributes

	mu    sync.Mutex // protects state
	state State
}

// Open starts a session without routes. It calls changed, which must not block, when the session's state changes.
func Open(settings Settings, changed func()) (*Session, error) {
	id, err := settings.routerID()
	if err != nil {
		return nil, err
	}

	ctx, unwatch := context.WithCancel(context.Background())
	s := &Session{settings: settings, changed: changed, unwatch: unwatch, routes: map[netip.Addr]Attributes{}}
	s.speaker = server.NewBgpServer(server.LoggerOption(slog.New(failures{s}), &slog.LevelVar{}))
	go s.speaker.Serve()

	err = s.speaker.StartBgp(ctx, &api.StartBgpRequest{Global: &api.Global{
		Asn:        settings.LocalAS,
		RouterId:   id.String(),
		ListenPort: -1,
	}})
	if err == nil {
		err = errors.Join(
			s.rejectImports(ctx),
			s.speaker.WatchEvent(ctx, server.WatchEventMessageCallbacks{OnPeerUpdate: s.follow}, server.WatchPeer()),
		)
	}

	if err == nil {
		err = s.speaker.AddPeer(ctx, &api.AddPeerRequest{Peer: settings.peer()})
	}
	if err != nil {
		s.Close(false)
		return nil, fmt.Errorf("start the session: %w", err)
	}

	return s, nil
}

// rejectImports keeps the router's routes out of the table, where one to a VIP could displace ours.
// Our own routes pass the import policy too, so it can't simply reject everything.
func (s *Session) rejectImports(ctx context.Context) error {
	policy := &api.Policy{Name: "local", Statements: []*api.Statement{{
		Conditions: &api.Conditions{RouteType: api.Conditions_ROUTE_TYPE_LOCAL},
		Actions:    &api.Actions{RouteAction: api.RouteAction_ROUTE_ACTION_ACCEPT},
	}}}

	if err := s.speaker.AddPolicy(ctx, &api.AddPolicyRequest{Policy: policy}); err != nil {
		return err
	}

	return s.speaker.SetPolicyAssignment(ctx, &api.SetPolicyAssignmentRequest{Assignment: &api.PolicyAssignment{
		Direction:     api.PolicyDirection_POLICY_DIRECTION_IMPORT,
		Policies:      []*api.Policy{{Name: policy.Name}},
		DefaultAction: api.RouteAction_ROUTE_ACTION_REJECT,
	}})
}

func (s *Session) follow(e *apiutil.WatchEventMessage_PeerEvent, _ time.Time) {
	if e.Type != apiutil.PEER_EVENT_STATE {
		return
	}

	peer := &e.Peer.State

	s.mu.Lock()
	switch peer.SessionState {
	case wire.BGP_FSM_ESTABLISHED:
		s.state = State{Up: true}
		s.state.IPv4, s.state.IPv6 = families(peer.RemoteCap)
	case wire.BGP_FSM_IDLE:
		s.state = State{Reason: explain(peer.DisconnectMessage)}
	}
	s.mu.Unlock()

	s.changed()
}

// families returns the unicast families in a router's capabilities. One that names none has IPv4 (RFC 4760).
func families(capabilities []wire.ParameterCapabilityInterface) (ipv4, ipv6 bool) {
	named := false
	for _, c := range capabilities {
		if multi, ok := c.(*wire.CapMultiProtocol); ok {
			named = true
			ipv4 = ipv4 || multi.CapValue == wire.RF_IPv4_UC
			ipv6 = ipv6 || multi.CapValue == wire.RF_IPv6_UC
		}
	}

	return ipv4 || !named, ipv6
}

// State returns the session's state.
func (s *Session) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// Close ends the session, and the router drops its routes. With restarting, a router that has
// agreed to graceful restart keeps them.
func (s *Session) Close(restarting bool) {
	s.unwatch()
	_ = s.speaker.StopBgp(context.Background(), &api.StopBgpRequest{AllowGracefulRestart: restarting}) // fails only if it has stopped
	s.speaker.Stop()                                                                                   // ends its other goroutines
}
