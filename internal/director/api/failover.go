package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// FailoverRequest moves a virtual router to another director, or takes it back.
type FailoverRequest struct {
	Instance string    `json:"instance"`
	Until    time.Time `json:"until,omitzero"` // when the move ends; if absent, it lasts until it is taken back
	Back     bool      `json:"back,omitempty"`
	Force    bool      `json:"force,omitempty"` // skip the check that the new master could serve
	Reason   string    `json:"reason,omitempty"`
}

func (s *Server) failoverRoutes() []control.Route {
	return []control.Route{control.Typed(control.Op{
		Pattern: "POST /v1/failover",
		Name:    "failover",
		Role:    control.Operator,
		Summary: "Move a virtual router and its sync group to another director, or take it back",
	}, s.failover)}
}

func (s *Server) failover(ctx context.Context, f FailoverRequest) (moved *status.Move, err error) {
	if f.Instance == "" {
		return nil, control.Invalid("instance", "expected a virtual router in instance")
	}

	if !f.Force {
		if err := s.preflight(ctx, &f); err != nil {
			return nil, control.Conflict("%v", err)
		}
	}

	by := causeOf(ctx)
	if f.Back {
		moved, err = s.Routers.TakeBack(ctx, f.Instance, by)
	} else {
		moved, err = s.Routers.GiveUp(ctx, f.Instance, f.Until, by)
	}
	if errors.Is(err, status.ErrNoInstance) {
		return nil, err
	}
	if err != nil {
		return nil, control.Conflict("%v", err)
	}

	control.Did(ctx, "moved %s to %s", moved.Instance, moved.Master)
	return moved, nil
}

// preflight returns an error if the director that would become MASTER could not serve.
func (s *Server) preflight(ctx context.Context, f *FailoverRequest) error {
	if !f.Back && s.Preflight != nil {
		if err := s.Preflight(ctx, f.Instance); err != nil {
			return err
		}
	}

	snapshot, err := s.Director.Snapshot(ctx)
	if err != nil {
		return err
	}

	for i := range snapshot.VirtualServers {
		if v := &snapshot.VirtualServers[i]; f.Back && !v.Quorum {
			return fmt.Errorf("%s has no quorum here: this director could not serve it", v.Name)
		}
	}

	return checkServices(snapshot, f)
}

// checkServices returns an error if the director that would become MASTER lacks a service of the VIPs that move. A
// firewall mark may belong to any VIP, so it always counts.
func checkServices(s *status.Snapshot, f *FailoverRequest) error {
	moving := movesWith(s, f.Instance)
	for i := range s.Peers {
		peer := &s.Peers[i]
		for _, d := range peer.Differences {
			switch {
			case d.Setting != status.SettingService || !moving[cmp.Or(d.Instance, f.Instance)]:
			case f.Back && d.Here == "":
				return fmt.Errorf("this director lacks the service %s that %s has: add it here, or use --force",
					d.Service, peer.Name)
			case !f.Back && d.There == "":
				return fmt.Errorf("%s lacks the service %s: add it there, or use --force", peer.Name, d.Service)
			}
		}
	}

	return nil
}

// movesWith returns the names of a virtual router and the rest of its sync group. It is empty for an unknown name.
func movesWith(s *status.Snapshot, instance string) map[string]bool {
	at := slices.IndexFunc(s.VRRP, func(r status.RouterStatus) bool { return r.Name == instance })
	if at < 0 {
		return nil
	}

	names := map[string]bool{instance: true}
	for i := range s.VRRP {
		if group := s.VRRP[i].SyncGroup; group != "" && group == s.VRRP[at].SyncGroup {
			names[s.VRRP[i].Name] = true
		}
	}

	return names
}
