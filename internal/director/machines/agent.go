package machines

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// An agent holds the polling state of the Drover agent at one address of a real server.
type agent struct {
	contact
	duties
	report   wire.Report // the latest report; the data that it points to is never modified
	leaving  time.Time   // when the agent asked for a drain; zero if it is not draining
	progress *wire.DrainProgress
	unused   wire.Unused // the database servers to which this director would send no writes
}

func (p *Part) pollAgent(ctx context.Context, plan plan, a *agent) {
	client := trust.NewClient(plan.key, trust.Agent, netip.AddrPortFrom(a.address, plan.AgentPort), wire.MaxReportSize)
	defer client.Close()

	// The first pause spreads the handshakes of a large site.
	for pause := rand.N(time.Duration(len(plan.servers)) * time.Millisecond); sleep.For(ctx, pause) == nil; pause = plan.interval() {
		p.updateUnused(ctx, a)

		p.mu.Lock()
		question := wire.Question{
			Director: plan.router,
			VIPs:     a.vips,
			Drain:    a.progress,
			Unused:   a.unused,
			Quiet:    a.quiet,
			Loud:     a.loud,
		}
		p.mu.Unlock()

		var answer wire.Report
		asked := time.Now()
		err := client.Call(ctx, wire.ReportPath, question, &answer)

		if ctx.Err() != nil {
			return
		}

		p.change(func() []status.Event { return a.receive(asked, answer, err) })
	}
}

func (a *agent) receive(asked time.Time, answer wire.Report, err error) []status.Event {
	before := a.report.Orders
	if err == nil {
		a.take(asked, answer)
	}
	return slices.Concat(a.note(asked, err), a.noteLeaving(), a.endedOrders(before))
}

// validName matches a machine name. A name begins with a letter and has no colon, so it can't pass for the address of
// another machine.
// The length is checked apart: as a repetition, it would cost every command 2 MB at its start.
var validName = lazy.Compile(`^\pL[\pL\pN._-]*$`)

// take sanitizes and stores an agent's report. The report is untrusted, because the agent's machine may be an exposed
// web server.
func (a *agent) take(now time.Time, r wire.Report) {
	if !validName.MatchString(r.Name) || utf8.RuneCountInString(r.Name) > 63 {
		r.Name = ""
	}
	if r.Usage != nil {
		boundUsage(r.Usage)
	}

	if o := r.Orders; o != nil {
		o.Records = o.Records[:min(len(o.Records), wire.MaxRecords)]
	}

	r.Proxies = boundProxies(r.Proxies)
	r.Jobs = r.Jobs[:min(len(r.Jobs), wire.MaxJobs)]
	r.Parts = r.Parts[:min(len(r.Parts), wire.MaxFaults)]
	r.Faults = r.Faults[:min(len(r.Faults), wire.MaxFaults)]
	for i := range r.Faults {
		f := &r.Faults[i]
		f.Since = now
		sameFault := func(o status.Fault) bool { return o.Code == f.Code && o.Subject == f.Subject }
		if at := slices.IndexFunc(a.report.Faults, sameFault); at >= 0 {
			f.Since = a.report.Faults[at].Since
		}
	}

	a.report = r
}
