package membership

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/lock"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// storeTimeout is how long a request waits for the store.
	storeTimeout = 5 * time.Second
	// maxHolders bounds a list of locks, because any member can add to it.
	maxHolders = 1000
)

// Locks lists the processes that hold the cluster's locks, or wait for them.
type Locks struct {
	Holders []lock.Holder `json:"holders"`        // by name, then in the order of the queue; at most 1,000
	More    int           `json:"more,omitempty"` // how many are left out
}

// Routes returns the API routes of the cluster.
func (p *Part) Routes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/cluster",
			Name:    "getCluster",
			Role:    control.Reader,
			Summary: "Show the cluster's machines, voters and problems",
		}, func(context.Context, control.None) (status.Cluster, error) { return p.current(), nil }),
		control.Typed(control.Op{
			Pattern: "GET /v1/cluster/locks",
			Name:    "listLocks",
			Role:    control.Reader,
			Summary: "Show who holds the cluster's locks, and who waits",
		}, p.listLocks),
		control.Typed(control.Op{
			Pattern: "POST /v1/cluster/pause",
			Name:    "pauseCluster",
			Role:    control.Operator,
			Summary: "Stop all automatic failover, on all machines",
		}, p.setPaused(true, "paused the cluster")),
		control.Typed(control.Op{
			Pattern: "POST /v1/cluster/resume",
			Name:    "resumeCluster",
			Role:    control.Operator,
			Summary: "Allow automatic failover again",
		}, p.setPaused(false, "resumed the cluster")),
	}
}

func (p *Part) listLocks(ctx context.Context, _ control.None) (locks Locks, err error) {
	err = p.withSession(ctx, func(ctx context.Context, s *cluster.Session) error {
		all, err := lock.List(ctx, s.Store())
		locks = Locks{Holders: all[:min(len(all), maxHolders)], More: max(0, len(all)-maxHolders)}
		return err
	})
	return locks, err
}

func (p *Part) setPaused(paused bool, did string) func(context.Context, control.None) (control.None, error) {
	return func(ctx context.Context, _ control.None) (control.None, error) {
		err := p.withSession(ctx, func(ctx context.Context, s *cluster.Session) error {
			_, err := s.ChangeRoster(ctx, func(r *cluster.Roster) error {
				r.Paused = paused
				return nil
			})
			return err
		})
		if err == nil {
			control.Did(ctx, "%s", did)
			select {
			case p.changed <- struct{}{}:
			default:
			}
		}

		return control.None{}, err
	}
}

// withSession calls f with a timeout, and turns its error into a refusal of the API.
func (p *Part) withSession(ctx context.Context, f func(context.Context, *cluster.Session) error) error {
	s := p.session.Load()
	if s == nil {
		return control.Conflict("%v", cluster.ErrNotMember)
	}

	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()

	switch err := f(ctx, s); {
	case err == nil:
		return nil
	case errors.Is(err, store.ErrUnavailable), errors.Is(err, context.DeadlineExceeded):
		return control.Refuse(http.StatusServiceUnavailable, store.ErrUnavailable.Error()+": see drover cluster status")
	default:
		return control.Conflict("%v", err)
	}
}
