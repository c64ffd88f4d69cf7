package labcmd

import (
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

// newDemoLAMP returns `drover demo lamp`, in which the guide's LAMP site takes orders while its parts fail.
func newDemoLAMP(env *ui.Env) *cobra.Command {
	var options demoOptions
	site := lamp.Config{LAMP: lab.LAMP{Servers: 3}}
	cmd := &cobra.Command{
		Use:   "lamp",
		Short: "Watch a whole LAMP site take orders while its parts fail",
		Long: `Watch a whole LAMP site take orders while its parts fail.

The demo boots Debian machines and sets up a shop with the guide's commands.
While visitors order, it saves a page, cuts the power of the database's primary,
moves the database back, kills the active director, and drops and restores a
table. Then it looks for every confirmed order on every server, and removes the
lab.

It takes under three minutes. The first run also downloads and installs Debian
into ~/.cache/drover/roots, which takes about two more.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error { return runDemoLAMP(env, options, site) },
	}

	cmd.Flags().StringVar(&options.name, "name", "demo-lamp", "name of the lab")
	cmd.Flags().StringVar((*string)(&site.Web), "server", string(lab.Apache), "web server: apache or nginx")
	cmd.Flags().IntVar((*int)(&site.Debian), "debian", int(site.Release()), "release of Debian: 12 or 13")
	cmd.Flags().BoolVar(&options.keep, "keep", false, "keep the lab at the end")
	cmd.Flags().BoolVar(&options.json, "json", false, "print only the requests and the checks, as JSON")

	return cmd
}

func runDemoLAMP(env *ui.Env, options demoOptions, config lamp.Config) error {
	ctx, stop := untilInterrupted()
	defer stop()

	screen := &lampScreen{demoScreen: newDemoScreen(env)}
	if options.json {
		screen.Out = io.Discard
	}

	began := time.Now()
	var report lamp.Report
	config.Name = options.name

	site, err := screen.build(ctx, config)
	if err == nil {
		screen.legend()
		report, err = site.Play(ctx, screen)
		screen.clear()

		if options.keep {
			defer screen.hints(site)
		} else {
			err = errors.Join(err, site.Down())
		}
	}

	if err != nil {
		return demoError(demo.Config{Name: options.name, Mode: "lamp"}, err)
	}

	if options.json {
		err = ui.WriteJSON(env.Stdout, report)
	} else {
		err = screen.summary(report, time.Since(began))
	}
	if err == nil && !report.OK {
		err = errors.New("demo failed: run it with --keep to look at the machines")
	}

	return err
}
