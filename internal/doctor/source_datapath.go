package doctor

import (
	"context"
	"fmt"
	"math"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// DataPath is the Source for Drover's data path in the caller's network namespace. It needs no director. Its methods
// return datapath.ErrNotLoaded if there is no data path.
type DataPath struct{}

// Read returns the services, the mark rules and the standby VIPs.
func (*DataPath) Read(context.Context) (*Director, error) {
	d := &Director{}
	err := datapath.With(false, func(t *datapath.Table) (err error) {
		if d.Services, err = t.Services(); err != nil {
			return err
		}
		if d.Marks, err = t.Marks(); err != nil {
			return fmt.Errorf("list mark rules: %w", err)
		}
		if d.Standby, err = t.Standby(); err != nil {
			return fmt.Errorf("list standby VIPs: %w", err)
		}
		d.SynRecvTimeout = t.CommonTimeouts().TCP[lvs.StateSynRecv]
		return nil
	})
	if err != nil {
		return nil, err
	}
	return d, nil
}

// Connections implements Source.
func (*DataPath) Connections(yield func(lvs.Connection) bool) error {
	return datapath.With(false, func(t *datapath.Table) error {
		_, err := t.ScanConnections(datapath.Scan{Slots: math.MaxUint32}, yield)
		return err
	})
}
