package loadcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
	"github.com/drover-lvs/drover/internal/text/units"
)

// The defaults of --find-limit.
const (
	searchStep    = 5 * time.Second
	searchLatency = 500 * time.Millisecond
	searchErrors  = "1%"
)

// loadFlags holds the options of `drover load`.
type loadFlags struct {
	options load.Options
	requestFlags
	director directorFlags

	target    limit.Target
	maxErrors string
	findLimit bool
	maxRate   int
	json      bool
	html      string
}

func (f *loadFlags) addTo(cmd *cobra.Command) {
	flags := cmd.Flags()
	o := &f.options
	flags.SortFlags = false
	flags.IntVarP(&o.Rate, "rate", "R", 50, "requests a second; with --find-limit, those of the first step")
	flags.VarP(units.Duration(&o.Duration, 0), "duration", "d",
		"how long to send (default 10s; with --find-limit, 5s for each step)")
	flags.IntVarP(&o.Connections, "connections", "c", load.DefaultConnections, "most requests in flight")
	flags.Var(units.Duration(&o.Timeout, load.DefaultTimeout), "timeout", "time limit of a request")
	flags.BoolVar(&o.KeepAlive, "keep-alive", false, "reuse connections")
	flags.BoolVar(&f.findLimit, "find-limit", false, "raise the rate until the site breaks")
	flags.IntVar(&f.maxRate, "max-rate", 20_000, "highest rate that --find-limit tries")
	flags.Var(units.Duration(&f.target.Latency, 0), "max-latency",
		"fail if p99 is longer (default none; with --find-limit, 500ms)")
	flags.StringVar(&f.maxErrors, "max-errors", "",
		"fail if a larger `percentage` of the requests fails (default 0%; with --find-limit, 1%)")
	f.requestFlags.addTo(flags, o)
	flags.StringVar(&o.ServerHeader, "server-header", "", "count shares by the response header with this `name`")
	f.director.addTo(flags)
	ui.WithJSONFlag(cmd, &f.json)
	flags.StringVar(&f.html, "html", "", "also write a page with plots to this `file`")
}

// finish checks the options, reads the files that they name, and fills in the defaults.
func (f *loadFlags) finish(cmd *cobra.Command, url string) error {
	o := &f.options
	given := cmd.Flags().Changed
	o.URL = url

	if !given("duration") {
		o.Duration = 10 * time.Second
		if f.findLimit {
			o.Duration = searchStep
		}
	}

	if f.findLimit {
		f.maxErrors = cmp.Or(f.maxErrors, searchErrors)
		if !given("max-latency") {
			f.target.Latency = searchLatency
		}
	}

	number, isPercent := strings.CutSuffix(cmp.Or(f.maxErrors, "0"), "%")
	percent, err := strconv.ParseFloat(number, 64)
	f.target.Errors = percent / 100

	inRange := percent >= 0 && percent < 100
	lacksPercentSign := !isPercent && percent != 0
	switch {
	case err != nil || !inRange || lacksPercentSign: // 0.01 could mean 1%
		return fmt.Errorf("--max-errors %q: expected a percentage below 100%%, such as 0.5%%", f.maxErrors)
	case given("max-latency") && f.target.Latency <= 0:
		return errors.New("--max-latency: expected more than 0, such as 200ms")
	case o.Timeout == 0 || o.Connections == 0: // load.Options would take that for the default
		return errors.New("--timeout and --connections: expected more than 0")
	case given("max-latency") && o.Timeout > 0 && f.target.Latency > o.Timeout: // 200 means seconds, so every test would pass
		return fmt.Errorf("--max-latency %v: expected at most the --timeout of %v, such as 200ms",
			f.target.Latency, o.Timeout)
	case given("max-rate") && !f.findLimit:
		return errors.New("--max-rate needs --find-limit")
	}

	if err := f.requestFlags.apply(o, cmd.InOrStdin()); err != nil {
		return err
	}

	if err := o.Check(); err != nil {
		return err
	}

	if f.findLimit && (f.maxRate < o.Rate || f.maxRate > load.MaxRate) {
		return fmt.Errorf("--max-rate %d: expected %d (the --rate) to %d", f.maxRate, o.Rate, load.MaxRate)
	}

	if given("html") {
		if err := checkPagePath(f.html, append(f.dataFiles(), f.caFile, f.director.caFile, f.director.tokenFile)); err != nil {
			return fmt.Errorf("--html %q: %w", f.html, err)
		}
	}

	return f.director.finish()
}

// checkPagePath returns an error if a file can't be written, so that a long test does not run in
// vain, or if it is one of the test's inputs.
func checkPagePath(path string, inputs []string) error {
	switch info, err := os.Stat(path); {
	case path == "" || err == nil && info.IsDir():
		return errors.New("expected a file")

	case strings.HasPrefix(path, "-"): // the name was left out, as in --html --json
		return errors.New("expected a file, such as load.html")

	case err == nil:
		for _, name := range inputs {
			other, err := os.Stat(name)
			if err == nil && info.Mode().IsRegular() && os.SameFile(info, other) {
				return errors.New("the test reads this file: expected another")
			}
		}

		return unix.Access(path, unix.W_OK)
	}

	return unix.Access(filepath.Dir(path)+"/.", unix.W_OK)
}
