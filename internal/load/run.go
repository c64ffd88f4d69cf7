package load

import (
	"context"
	"net/http"
	"time"

	vegeta "github.com/tsenart/vegeta/v12/lib"
)

// Run runs one test. If ctx ends first, Run aborts the requests in flight and returns what it has
// measured. It returns an error only for invalid options; failed requests are part of the result.
func Run(ctx context.Context, o Options) (*Result, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}

	o = o.withDefaults()
	u, _ := ParseURL(o.URL) // Check has parsed it
	u.RawQuery = escapeQuery(u.RawQuery)

	plan := newSchedule(ctx, &o)
	wire := newTransport(&o, plan)
	defer wire.base.CloseIdleConnections()

	attacker := vegeta.NewAttacker(
		vegeta.Client(&http.Client{Transport: wire}),
		vegeta.Redirects(vegeta.NoFollow), // a redirect could aim the load at a host that the user did not name
		vegeta.MaxWorkers(uint64(o.Connections)),
		vegeta.MaxBody(0), // bodies are read and discarded
	)

	target := vegeta.NewStaticTargeter(vegeta.Target{Method: o.Method, URL: u.String(), Header: o.Header, Body: o.Body})
	results := attacker.Attack(target, plan, 0, "")

	sum := newTally(&o, plan)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()

	for {
		select {
		case r, open := <-results:
			if !open {
				return sum.result(wire), nil
			}
			if s, finished := wire.sample(r); finished {
				sum.add(s)
			}
		case <-tick.C:
			p := sum.progress()
			if o.Progress != nil {
				o.Progress(p)
			}
		}
	}
}
