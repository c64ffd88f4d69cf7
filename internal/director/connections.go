package director

import (
	"errors"
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/machines"
	"github.com/drover-lvs/drover/internal/lvs"
)

// scanConnections implements machines.Part.Connections.
func scanConnections(yield func(lvs.Connection) bool) error {
	return active.With(false, func(t active.Table) error {
		next, err := t.ScanConnections(datapath.Scan{Slots: machines.MostScanned}, yield)
		if err == nil && next != 0 {
			return errors.New("the connection table is too large to search")
		}
		return err
	})
}

// countOwned implements anycast.Options.CountOwned. Only the BPF data path has FULLNAT.
func countOwned(ours func(netip.Addr) bool) (map[netip.Addr]int, error) {
	t, err := datapath.Open(false)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	return t.CountOwned(ours)
}

// endOrphans implements anycast.Options.EndOrphans.
func endOrphans(orphaned func(netip.Addr) bool) error {
	t, err := datapath.Open(false)
	if err != nil {
		return err
	}
	defer t.Close()
	return t.EndOrphans(orphaned)
}
