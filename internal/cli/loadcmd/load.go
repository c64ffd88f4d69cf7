// Package loadcmd implements `drover load`, which measures how many requests a site can serve.
package loadcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
	"github.com/drover-lvs/drover/internal/load/report"
	"github.com/drover-lvs/drover/internal/load/site"
)

const loadHelp = `Send HTTP requests at a fixed rate, and show latency, errors by cause, and each
server's share. Test only sites that are yours.

Each request opens a connection, because a director schedules connections.
Latency counts from when a request was due. Redirects are not followed, and
HTTP_PROXY is ignored. Ctrl-C stops the test and prints what was measured.

--find-limit doubles the rate until p99 or the errors pass their limits, narrows
the limit down, and names the machine that is the bottleneck. It overloads the
site for some seconds at a time.

Shares and the machines' load come from the director on this machine, or from
the one that --director names.

The exit status is 0 if the test passed or the site's limit was found, 1 if it
failed, 2 for wrong usage, 3 if the search ended before the site's limit, and
130 after an interrupt.`

// exitStatuses is the exit status for each outcome.
var exitStatuses = map[report.Outcome]int{report.Failed: 1, report.AtLeast: 3, report.Interrupted: 130}

// Command returns `drover load`, which runs a load test or searches for a site's limit.
func Command(env *ui.Env) *cobra.Command {
	var flags loadFlags
	cmd := &cobra.Command{
		Use:   "load URL",
		Short: "Measure how much load a site holds, and find its bottleneck",
		Long:  loadHelp,
		Example: `  drover load http://192.0.2.100/ --rate 200 --duration 30s
  drover load https://www.example.com/ --find-limit --html limit.html`,
		Args: usage.ExactArgs("one URL", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.finish(cmd, args[0]); err != nil {
				return usage.Errorf("%v", err)
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()

			r, err := runLoad(ctx, env, &flags)
			stop()
			if err != nil {
				return err
			}

			return writeReport(env, &flags, r)
		},
	}

	flags.addTo(cmd)
	return cmd
}

func runLoad(ctx context.Context, env *ui.Env, f *loadFlags) (*report.Report, error) {
	address, err := load.Resolve(ctx, f.connectTo, f.port)
	if err != nil {
		return nil, err
	}

	watcher, err := f.director.watch(ctx, address)
	if err != nil {
		return nil, err
	}

	o := f.options
	progress := ui.NewProgressLine(env)
	o.Address = address.String()
	request := report.Request{
		Method:    o.Method,
		URL:       load.RedactURL(o.URL),
		Address:   o.Address,
		KeepAlive: o.KeepAlive,
		Target:    f.target,
	}

	measure := func(ctx context.Context, rate int) (*site.Measurement, error) {
		defer progress.Clear()
		o.Rate = rate
		o.Progress = func(p load.Progress) { showProgress(progress, &o, p) }
		return measureQuietly(ctx, watcher, o)
	}

	if !f.findLimit {
		m, err := measure(ctx, o.Rate)
		if err != nil {
			return nil, err
		}
		return report.OfTest(request, m), nil
	}

	search, err := limit.Find(ctx, limit.Plan{
		Target:  f.target,
		From:    o.Rate,
		To:      f.maxRate,
		Measure: measure,
		Done:    func(s limit.Step) { showStep(progress, s) },
	})
	if err != nil {
		return nil, err
	}

	return report.OfSearch(request, search), nil
}

// writeReport prints the report even if the page can't be written, and the other way round.
func writeReport(env *ui.Env, f *loadFlags, r *report.Report) (err error) {
	var errPage error
	if f.html != "" {
		page, err := r.HTML()
		if err == nil {
			err = os.WriteFile(f.html, page, 0o666)
		}
		if err != nil {
			errPage = fmt.Errorf("--html: %w", err)
		}
	}

	if f.json {
		err = ui.WriteJSON(env.Stdout, r)
	} else {
		err = printReport(ui.NewPrinter(env), r)
	}

	err = errors.Join(err, errPage)
	if err == nil && r.Outcome != report.Passed {
		return &exit.Error{Status: exitStatuses[r.Outcome]}
	}

	return err
}
