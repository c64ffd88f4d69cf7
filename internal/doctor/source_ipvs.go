package doctor

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
)

// IPVS is the Source for the kernel's ip_vs, whichever program has set it up. Its methods return ipvs.ErrNotLoaded
// without the module.
type IPVS struct{}

// Read returns the services and the timeouts.
func (IPVS) Read(context.Context) (*Director, error) {
	services, err := ipvs.Services()
	d := &Director{IPVS: true, Services: services}
	if err == nil {
		d.Timeouts, err = ipvs.Timeouts()
	}

	if ipvs.BackupOnly() {
		daemons, _ := ipvs.SyncDaemons{}.Daemons() // none after an error
		d.BackupOnly = slices.ContainsFunc(daemons, func(s lvs.SyncDaemon) bool { return s.Role == lvs.SyncBackup })
	}

	return d, err
}

// Connections yields the connections.
func (IPVS) Connections(yield func(lvs.Connection) bool) error { return ipvs.Connections(yield) }
