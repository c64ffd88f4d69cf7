package director

import (
	"context"
	"errors"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/discover"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/agents"
)

// foundSuffix names the folder of the found servers, beside the state file.
const foundSuffix = ".found"

// newDiscover returns the part for discover blocks, connected to the cluster's registry.
func newDiscover(d *daemon.Director, o *Options, state pools.Store, checked *pools.Director) *discover.Part {
	folder := besideState(state.Path, foundSuffix)
	open := func(ctx context.Context) (discovery.Registry, context.Context, error) {
		session, err := cluster.Open(cluster.Folder(o.Getenv))
		if errors.Is(err, cluster.ErrNotMember) {
			return nil, nil, errors.New("this director is in no cluster")
		} else if err != nil {
			return nil, nil, err
		}

		ctx, end := context.WithCancel(ctx)
		go func() {
			select {
			case <-session.Done():
			case <-ctx.Done():
			}
			end()
			session.Close()
		}()

		registry, err := agents.New(session, folder)
		if err != nil {
			o.Log.Error("can't read the stored offers, so the cluster's count", "error", err)
		}

		return registry, ctx, nil
	}

	health := func(name string) discovery.Health { return checked.FoundHealth(name) }
	inUse := func(name string) (used discovery.InUse, err error) {
		leavers := checked.FoundLeavers(name)
		err = active.With(false, func(t active.Table) error {
			used, err = leavers.InUse(t)
			return err
		})
		return used, unlessNotLoaded(err)
	}

	return discover.New(d.Host(), discover.Options{
		Folder:  folder,
		Open:    open,
		Refresh: d.RefreshServers,
		Health:  health,
		InUse:   inUse,
	})
}
