package director

import (
	"context"

	"golang.org/x/sync/singleflight"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/net/control"
)

// doctorRoute returns the route that runs the doctor. Callers that overlap share one examination, so that they can't
// multiply its probes.
func doctorRoute(d *daemon.Director) control.Route {
	var running singleflight.Group
	op := control.Op{
		Pattern: "POST /v1/doctor", Name: "runDoctor", Role: control.Operator, ReadOnly: true,
		Summary: "Probe the real servers, and name the cause and the cure of each problem; takes up to 10 s",
	}
	return control.Typed(op, func(ctx context.Context, _ control.None) (*examine.Report, error) {
		report, err, _ := running.Do("", func() (any, error) { return runDoctor(context.WithoutCancel(ctx), d) })
		if err != nil {
			return nil, err
		}
		return report.(*examine.Report), nil
	})
}

func runDoctor(ctx context.Context, d *daemon.Director) (*examine.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, examine.Timeout)
	defer cancel()
	c, err := d.Config(ctx)
	if err != nil {
		return nil, err
	}
	snapshot, err := d.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	r := examine.NewReport()
	return r, examine.Director(ctx, r, examine.Options{Snapshot: snapshot, Config: c})
}
