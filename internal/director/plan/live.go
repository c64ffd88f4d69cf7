package plan

import (
	"errors"
	"math"
	"net/netip"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/announce"
)

// MakeLive returns what would change if a director switched to a new configuration (next), given
// its status snapshot (now). It reads the connection counts from this network namespace's data
// path. The active configuration (model) must have its secrets masked, as the API returns it.
func MakeLive(now *status.Snapshot, model config.Block, next *config.Config) (*Plan, error) {
	table, err := active.Open(false)
	if errors.Is(err, datapath.ErrNotLoaded) {
		return Make(now, model, next.Masked(), func(lvs.ServiceKey) (lvs.ServiceState, error) {
			return lvs.ServiceState{}, nil
		})
	}
	if err != nil {
		return nil, err
	}
	defer table.Close() //nolint:errcheck // only read

	plan, err := Make(now, model, next.Masked(), table.Service)
	if err != nil {
		return nil, err
	}

	lost, err := lostFlows(table, next)
	if err != nil {
		return nil, err
	}

	plan.countLocalLoss(next, lost)
	return plan, nil
}

// lostFlows counts the active connections from the local addresses that next would remove.
func lostFlows(table active.Table, next *config.Config) (map[flow]int, error) {
	services, err := table.Services()
	if err != nil {
		return nil, err
	}

	addresses, err := announce.OwnAddresses()
	if err != nil {
		return nil, err
	}

	var own []netip.Addr
	for _, a := range addresses {
		own = append(own, a.Prefix.Addr())
	}

	lost := map[flow]int{}
	leaving := leavingLocal(services, next, own)
	if len(leaving) == 0 {
		return lost, nil
	}

	_, err = table.ScanConnections(datapath.Scan{Slots: math.MaxUint32}, func(c lvs.Connection) bool {
		if c.Active && leaving[c.Local.Addr()] {
			lost[flow{c.Protocol, c.Virtual, c.Local.Addr()}]++
		}
		return true
	})

	return lost, err
}
