package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

// lampFlags holds the flags of `drover lab up --lamp`.
type lampFlags struct {
	lab.LAMP
	wanted bool
}

func (f *lampFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.wanted, "lamp", false, "build the whole LAMP site of the guide, on Debian machines")
	cmd.Flags().IntVar(&f.Servers, "servers", 3, "with --lamp: number of servers, 2 or 3")
	cmd.Flags().BoolVar(&f.Combined, "combined", false, "with --lamp: rs1 and rs2 are the directors too")
	cmd.Flags().StringVar((*string)(&f.App), "app", string(lab.Shop), "with --lamp: shop, or wordpress beside it")
	cmd.Flags().IntVar((*int)(&f.Debian), "debian", int(f.Release()), "with --lamp: release of Debian, 12 or 13")
}

// check refuses --servers, --combined, --app and --debian without --lamp. With --lamp, it refuses the flags that
// conflict with it.
func (f *lampFlags) check(cmd *cobra.Command) error {
	others, reason := []string{"servers", "combined", "app", "debian"}, "needs --lamp"
	if f.wanted {
		others = []string{"mode", "layout", "family", "mtu", "config", "services", "directors"}
		reason = "does not go with --lamp, which takes --server, --servers and --combined"
	}
	for _, name := range others {
		if cmd.Flags().Changed(name) {
			return usageError("--%s %s", name, reason)
		}
	}
	return nil
}

func (f *lampFlags) up(env *environment, cmd *cobra.Command, cfg lab.Config, server string) error {
	if !cmd.Flags().Changed("server") {
		server = string(lab.Apache)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	screen := &lampScreen{demoScreen: newDemoScreen(env)}
	site, err := screen.build(ctx, lamp.Config{LAMP: f.LAMP, Name: cfg.Name, Console: cfg.Console, Web: lab.Server(server)})
	if errors.Is(err, context.Canceled) {
		return fmt.Errorf("interrupted, the lab is removed again: %w", err)
	}
	if err != nil {
		return labError(err)
	}
	screen.hints(site)
	return errors.Join(screen.failed, printConsoles(ctx, env, site.Lab, "\n"))
}
