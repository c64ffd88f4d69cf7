package director

import (
	"context"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/machines"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/control"
)

// doctorRoutes returns the routes that run the doctor. Callers that overlap and ask the same share
// one examination, so that they can't multiply its probes.
func doctorRoutes(d *daemon.Director, others *machines.Part) []control.Route {
	return routesFor(func(ctx context.Context, visit *checker.Visit) (*examine.Report, error) {
		return runDoctor(ctx, d, others, visit)
	})
}

func routesFor(examination func(context.Context, *checker.Visit) (*examine.Report, error)) []control.Route {
	var running singleflight.Group
	run := func(ctx context.Context, url string, visit *checker.Visit) (*examine.Report, error) {
		report, err, _ := running.Do(url, func() (any, error) { return examination(context.WithoutCancel(ctx), visit) })
		if err != nil {
			return nil, err
		}
		return report.(*examine.Report), nil
	}

	op := control.Op{
		Pattern:  "POST /v1/doctor",
		Name:     "runDoctor",
		Role:     control.Operator,
		ReadOnly: true,
		Summary:  "Probe the real servers, and name the cause and the cure of each problem; takes up to 10 s",
	}

	withRequest := control.Op{
		Pattern:  "POST /v1/doctor/request",
		Name:     "runDoctorWithRequest",
		Role:     control.Operator,
		ReadOnly: true,
		Summary:  "Run the doctor, and have other machines request a URL through the VIP; takes up to 10 s",
	}

	var oneURL sync.Mutex
	return []control.Route{
		control.Typed(op, func(ctx context.Context, _ control.None) (*examine.Report, error) {
			return run(ctx, "", nil)
		}),
		control.Typed(withRequest, func(ctx context.Context, q api.DoctorRequest) (*examine.Report, error) {
			visit, err := examine.VisitByHand(q.URL)
			if err != nil {
				return nil, control.Invalid("url", "url: %v", err)
			}

			if !oneURL.TryLock() {
				return nil, control.Conflict("the doctor is sending another request: try again in 10 s")
			}

			defer oneURL.Unlock()

			return run(ctx, q.URL, visit)
		}),
	}
}

// runDoctor examines the director. Meanwhile other machines send the configured requests and visit,
// which may be nil, and the agents examine their real servers.
func runDoctor(ctx context.Context, d *daemon.Director, others *machines.Part, visit *checker.Visit) (*examine.Report, error) {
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

	asking, stop := context.WithTimeout(ctx, examine.OthersTimeout)
	defer stop()

	var configured, demanded []status.ClientCheck
	var sides []examine.Side
	var group sync.WaitGroup
	group.Go(func() { configured = others.SendByHand(asking, c, nil) })
	group.Go(func() { sides = others.Sides(asking, c) })

	if visit != nil {
		group.Go(func() { demanded = others.SendByHand(asking, c, visit) })
	}

	r := examine.NewReport()
	err = examine.Director(ctx, r, examine.Options{Snapshot: snapshot, Config: c})
	group.Wait()
	if err != nil {
		return nil, err
	}

	if visit != nil && len(demanded) == 0 {
		return nil, control.Invalid("url", "no virtual server has the URL's protocol, address and port")
	}

	r.AddRequests(configured, false, others.Name)
	r.AddRequests(demanded, true, others.Name)
	r.AddSides(sides)
	r.Finish()

	return r, nil
}
