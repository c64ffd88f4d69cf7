package pools

import (
	"errors"
	"maps"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// Services and servers that the data path refuses are retried, in case space has been freed. The
// delay doubles as long as the same entries are refused.
const (
	minRetryDelay = 2 * time.Second
	maxRetryDelay = time.Minute
)

// apply writes the services of the given pools to the data path, and removes services that no pool
// has any more. Packets see the update atomically. Entries that the data path refuses are left out,
// reported, and retried later. If the update fails as a whole, the data path keeps its old
// services.
func (d *Director) apply(pools []*poolState) {
	// After a failure, any pool may be out of date.
	if d.dataPathErr != nil {
		pools = d.pools
	}

	var desired []lvs.ServiceState
	written := map[lvs.ServiceKey][]lvs.Destination{}
	upToDate := true
	for _, p := range pools {
		services := append(p.services(), pool.CheckServices(p.vs)...)
		unchanged := equalServices(p.desired, services)

		// The servers of an unchanged pool keep what an operator has done to them: see update.
		for i := range p.applied {
			service := &p.applied[i]
			if unchanged && d.dataPathErr == nil {
				written[service.ServiceKey] = service.Destinations
			} else {
				written[service.ServiceKey] = p.withdrawnOf(service)
			}
		}

		if !unchanged || len(p.refused) > 0 {
			upToDate = false
		}

		p.desired = services
		desired = append(desired, services...)
	}

	gone := d.staleServices()
	if upToDate && len(gone) == 0 && d.dataPathErr == nil {
		return
	}

	u, err := d.update(desired, gone, written)
	if err != nil {
		d.dataPathFailed(err)
		return
	}

	if d.dataPathErr != nil {
		d.dataPathErr = nil
		d.host.Log.Info("the data path has all changes again")
	}

	previous := d.leftOut()
	for _, p := range pools {
		p.recordUpdate(u)
	}

	d.managed = u.managed
	d.reportRefused(previous)
}

// staleServices returns the services that this director added and that no pool has any more.
func (d *Director) staleServices() map[lvs.ServiceKey][]destinationAddr {
	gone := maps.Clone(d.managed)
	if len(gone) == 0 {
		return nil
	}

	for _, p := range d.pools {
		for _, key := range p.vs.Services {
			delete(gone, key)
		}
		for _, s := range pool.CheckServices(p.vs) {
			delete(gone, s.ServiceKey)
		}
	}

	return gone
}

// dataPathFailed records that an update has failed as a whole, and schedules a retry. It reports each error only once.
func (d *Director) dataPathFailed(err error) {
	isNew := d.dataPathErr == nil || d.dataPathErr.Error() != err.Error()
	if isNew {
		d.host.Log.Error("can't change the data path: it goes on with the old services, and the director keeps trying",
			"error", err)
		d.emit(status.Unlogged, status.Event{
			Kind:    status.KindDataPath,
			State:   "FAILED",
			Message: "The data path cannot be changed",
			Reason:  err.Error(),
		})
	}

	d.dataPathErr = err
	d.retryAt = d.options.Now().Add(minRetryDelay)
	d.retryDelay = minRetryDelay
}

func isNoService(err error) bool {
	return errors.Is(err, lvs.ErrNoService) || errors.Is(err, lvs.ErrServiceNotDefined)
}

func addresses(list []lvs.Destination) []destinationAddr {
	addrs := make([]destinationAddr, len(list))
	for i, d := range list {
		addrs[i] = d.Addr
	}
	return addrs
}
