package labcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// newDemoHA returns `drover demo ha`, in which a real server fails under load, and then the active director.
func newDemoHA(env *ui.Env) *cobra.Command {
	options := demoOptions{}
	cmd := &cobra.Command{
		Use:   "ha",
		Short: "Watch a server die under load, then the active director",
		Long: `Watch what clients notice when a real server dies under load, and then the
active director.

The demo builds a lab with two directors that share the VIP and run the same
keepalived.conf. A client asks for a page 50 times a second. Meanwhile the demo
kills the web server of one real server and starts it again later. With
quick_probe, no new connection fails. Then the demo kills the active director
while downloads and uploads are open. The lab is removed at the end.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error { return runSingleDemo(env, options, demo.RunHA) },
	}

	cmd.Flags().StringVar(&options.name, "name", "demo-ha", "name of the lab")
	cmd.Flags().BoolVar(&options.keep, "keep", false, "keep the lab at the end")
	cmd.Flags().BoolVar(&options.json, "json", false, "print only the result of the checks, as JSON")

	return cmd
}

// runSingleDemo runs a demo that needs only one lab, and prints its result.
func runSingleDemo(
	env *ui.Env,
	options demoOptions,
	play func(context.Context, demo.Config, func(demo.Event)) (demo.Result, error),
) error {
	if err := lab.CheckName(options.name); err != nil {
		return labError(err)
	}

	ctx, stop := untilInterrupted()
	defer stop()

	show := func(demo.Event) {}
	screen := newDemoScreen(env)
	if !options.json {
		show = screen.show
	}

	began := time.Now()
	cfg := demo.Config{Name: options.name, Mode: lab.DR, Family: lab.V4, Keep: options.keep}
	result, err := play(ctx, cfg, show)

	screen.clear()
	if err != nil {
		return demoError(cfg, err)
	}

	results := []demo.Result{result}
	failed := failedChecks(results)
	if options.json {
		err = ui.WriteJSON(env.Stdout, demoReport{len(failed) == 0, results})
	} else {
		err = screen.close(results, time.Since(began))
	}
	if err == nil && len(failed) > 0 {
		err = fmt.Errorf("demo failed: %s", strings.Join(failed, "; "))
	}

	return err
}
