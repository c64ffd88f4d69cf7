package labcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// demoOptions are the flags of `drover demo`.
type demoOptions struct {
	name, mode, family string
	keep, json         bool
}

// newDemoCommand returns `drover demo`, an LVS tutorial that runs its own commands and checks their results.
func newDemoCommand(env *ui.Env) *cobra.Command {
	var options demoOptions
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Watch a cluster forward HTTP by DR, NAT, TUN and FULLNAT",
		Long: `Watch a cluster forward HTTP by direct routing, NAT, tunnelling and FULLNAT,
with the packets that prove it.

For each mode, the demo builds a lab, sets it up with ipvsadm, and asks for a
page a dozen times. It records and checks the packets on the lab's networks, and
removes the lab at the end.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error { return runDemo(env, options) },
	}

	flags := cmd.Flags()
	flags.StringVar(&options.name, "name", "demo", "prefix for the names of the labs")
	flags.StringVar(&options.mode, "mode", "all", "forwarding: dr, nat, tun, fnat or all")
	flags.StringVar(&options.family, "family", "v4", "addresses: v4 or v6")
	flags.BoolVar(&options.keep, "keep", false, "keep the labs at the end")
	flags.BoolVar(&options.json, "json", false, "print only the result of the checks, as JSON")
	cmd.AddCommand(newDemoHA(env), newDemoData(env), newDemoProxy(env), newDemoFleet(env), newDemoLAMP(env))

	return cmd
}

// demoReport is what --json prints.
type demoReport struct {
	OK    bool          `json:"ok"`
	Modes []demo.Result `json:"modes"`
}

// configs validates the flags and returns one configuration for each mode to run.
func (o demoOptions) configs() ([]demo.Config, error) {
	modes := []lab.Mode{lab.Mode(o.mode)}
	switch o.mode {
	case "all":
		modes = []lab.Mode{lab.DR, lab.NAT, lab.TUN, lab.FNAT}
	case "dr", "nat", "tun", "fnat":
	default:
		return nil, usage.Errorf("--mode %s: expected dr, nat, tun, fnat or all", o.mode)
	}

	if o.family != "v4" && o.family != "v6" {
		return nil, usage.Errorf("--family %s: expected v4 or v6", o.family)
	}

	var configs []demo.Config
	for _, mode := range modes {
		name := o.name + "-" + string(mode)
		if err := lab.CheckName(name); err != nil {
			return nil, labError(err)
		}
		configs = append(configs, demo.Config{Name: name, Mode: mode, Family: lab.Family(o.family), Keep: o.keep})
	}

	return configs, nil
}

// runDemo runs every chosen mode, even after a check has failed in an earlier one.
func runDemo(env *ui.Env, options demoOptions) error {
	configs, err := options.configs()
	if err != nil {
		return err
	}

	ctx, stop := untilInterrupted()
	defer stop()

	show := func(demo.Event) {}
	screen := newDemoScreen(env)
	if !options.json {
		show = screen.show
	}

	began := time.Now()
	results := []demo.Result{}
	for _, cfg := range configs {
		result, err := demo.Run(ctx, cfg, show)
		screen.clear()
		if err != nil {
			return demoError(cfg, err)
		}
		results = append(results, result)
	}

	failed := failedChecks(results)
	if options.json {
		err = ui.WriteJSON(env.Stdout, demoReport{len(failed) == 0, results})
	} else {
		err = screen.close(results, time.Since(began))
	}
	if err != nil {
		return err
	}
	if len(failed) > 0 {
		return fmt.Errorf("demo failed: %s", strings.Join(failed, "; "))
	}

	return nil
}

// failedChecks returns "mode: name" for each failed check.
func failedChecks(results []demo.Result) []string {
	var failed []string
	for _, result := range results {
		for _, c := range result.Failed() {
			failed = append(failed, fmt.Sprintf("%s: %s", result.Mode, c.Name))
		}
	}

	return failed
}

func demoError(cfg demo.Config, err error) error {
	switch {
	case errors.Is(err, context.Canceled):
		return fmt.Errorf("demo interrupted: %w", err)
	case errors.Is(err, lab.ErrUp):
		return fmt.Errorf(`%w: remove it with "drover lab down --name %s", or give this demo another --name`, err, cfg.Name)
	}

	return labError(fmt.Errorf("demo of %s: %w", cfg.Mode, err))
}
