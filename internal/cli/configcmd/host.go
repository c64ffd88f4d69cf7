package configcmd

import (
	"context"
	"os/signal"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/plan"
)

// CheckOptions are the flags of `drover config check`, and the flags of `drover director -t` that change the forecast.
type CheckOptions struct {
	File, ID, Namespace  string
	strict, asJSON, Host bool
	VRRPOnly, CheckOnly  bool
	DataPath             active.Kind
}

// HostUsage is the help of the flag --host.
const HostUsage = "also run the scripts and health checks; their results count in the exit status"

// harmStatuses are the exit statuses of --host. The packages' script depends on them.
var harmStatuses = map[plan.Harm]int{plan.Loses: 7, plan.Flawed: 8}

// foretell predicts what a director would do with a configuration on this machine. It returns nil if a signal
// interrupts it.
// foretell predicts what a director would do with a configuration on this machine. It returns nil if a signal
// interrupts it.
func foretell(ctx context.Context, env *ui.Env, whole *config.Config, o *CheckOptions) *plan.Restart {
	c := *whole
	configfile.Restrict(&c, o.VRRPOnly, o.CheckOnly)

	running := director.QueryRunning(ctx)
	if r := checkInNamespace(env, &c, &running); r != nil {
		return r
	}

	ctx, stop := signal.NotifyContext(ctx, unix.SIGINT, unix.SIGTERM, unix.SIGHUP) // or the scripts would outlive the check
	defer stop()

	r := director.Foretell(ctx, &c, running, o.Host)
	if ctx.Err() != nil {
		return nil
	}

	if o.Host {
		if err := director.CanServe(&c, o.DataPath, env.Getenv); err != nil {
			r.Add(plan.Loses, syntax.Position{File: c.File, Line: 1}, "", "the director would not start: %v", err)
		}
	}

	return r
}
