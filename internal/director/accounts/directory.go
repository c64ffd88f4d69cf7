package accounts

import (
	"context"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// faultsLast is how long a console's report counts. The console repeats it every few seconds while something is wrong.
const faultsLast = 30 * time.Second

type directoryReport struct {
	faults status.DirectoryFaults
	at     time.Time
}

func (p *Part) directoryRoute() control.Route {
	return control.Typed(control.Op{
		Pattern:  "PUT /v1/accounts/directory",
		Name:     "reportDirectory",
		Role:     control.Reader,
		ReadOnly: true,
		Limit:    16 << 10,
		Summary:  "Report the faults of a console's LDAP directory, for the verdict; only for a delegate that acts for no user",
	}, p.takeReport)
}

func (p *Part) takeReport(ctx context.Context, faults status.DirectoryFaults) (control.None, error) {
	if !control.CallerOf(ctx).Delegate {
		return control.None{}, errNoConsole()
	}
	p.directory.Store(&directoryReport{faults, time.Now()})
	return control.None{}, nil
}

func errNoConsole() error {
	return control.Refuse(http.StatusForbidden, "only a console may do this, and not on behalf of a user")
}

// Status returns a status.Section with the console's last report, or nil. The accounts are not for
// the readers of a status.
func (p *Part) Status() any {
	r := p.directory.Load()
	if r == nil || time.Since(r.at) >= faultsLast {
		return nil
	}
	return status.Section(func(s *status.Snapshot) { s.Directory = r.faults })
}
