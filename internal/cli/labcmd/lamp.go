package labcmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

// lampFlags holds the flags of `drover lab up --lamp`.
type lampFlags struct {
	lab.LAMP
	wanted       bool
	preinstalled bool
}

func (f *lampFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.wanted, "lamp", false, "build the whole LAMP site of the guide, on Debian machines")
	cmd.Flags().IntVar(&f.Servers, "servers", 3, "with --lamp: number of servers, 2 or 3; with --bare: 2 to 6")
	cmd.Flags().BoolVar(&f.Combined, "combined", false, "with --lamp: rs1 and rs2 are the directors too")
	cmd.Flags().StringVar((*string)(&f.App), "app", string(lab.Shop), "with --lamp: shop, or wordpress beside it")
	cmd.Flags().IntVar((*int)(&f.Debian), "debian", int(f.Release()),
		"with --lamp or --bare: release of Debian, 12 or 13")
	cmd.Flags().BoolVar(&f.Bare, "bare", false, "boot Debian machines that have only SSH, to try drover deploy")
	cmd.Flags().BoolVar(&f.preinstalled, "preinstalled", false,
		"with --bare: the machines have Debian's packages for WordPress")
}

// check refuses the flags that need --lamp or --bare without them, and with them the flags that conflict.
func (f *lampFlags) check(cmd *cobra.Command) error {
	if f.preinstalled && !f.Bare {
		return usage.Errorf("--preinstalled needs --bare")
	}

	others := []string{"servers", "combined", "app", "debian"}
	reason := "needs --lamp"
	if f.wanted {
		others = []string{"mode", "layout", "family", "mtu", "config", "services", "directors"}
		reason = "does not go with --lamp, which takes --server, --servers and --combined"
	}

	if f.Bare {
		others = []string{
			"mode", "layout", "family", "mtu", "config", "services", "directors",
			"lamp", "server", "combined", "app", "console",
		}
		reason = "does not go with --bare, which takes --servers, --debian and --preinstalled"
	}

	for _, name := range others {
		if cmd.Flags().Changed(name) {
			return usage.Errorf("--%s %s", name, reason)
		}
	}

	return nil
}

func (f *lampFlags) up(env *ui.Env, cmd *cobra.Command, cfg lab.Config, server string) error {
	if !cmd.Flags().Changed("server") {
		server = string(lab.Apache)
	}

	ctx, stop := untilInterrupted()
	defer stop()

	screen := &lampScreen{demoScreen: newDemoScreen(env)}
	site, err := screen.build(ctx, lamp.Config{
		LAMP:         f.LAMP,
		Name:         cfg.Name,
		Console:      cfg.Console,
		Web:          lab.Server(server),
		Preinstalled: f.preinstalled,
	})
	if errors.Is(err, context.Canceled) {
		return fmt.Errorf("interrupted, the lab is removed again: %w", err)
	}
	if err != nil {
		return labError(err)
	}

	if f.Bare {
		screen.bareHints(site)
		return screen.failed
	}

	screen.hints(site)
	return errors.Join(screen.failed, printConsoles(ctx, env, site.Lab, "\n"))
}

// bareHints prints how to deploy a site on the machines of a bare lab.
func (s *lampScreen) bareHints(site lamp.Site) {
	name := " --name " + site.Config.Name
	if site.Config.Name == "lab" {
		name = ""
	}

	s.title(fmt.Sprintf("Lab %q is up. Open a shell on the administrator's machine:", site.Config.Name))
	s.write("  %s lab exec%s client -- bash\n", os.Args[0], name)
	s.title("and type there:")
	s.write("  drover deploy init --vip %v --app wordpress \\\n   ", site.Topology.VIP(lab.V4))

	for _, node := range site.Config.LAMP.ServerNodes() {
		s.write(" %v", site.Topology.Addr(node, lab.V4))
	}

	s.write("\n  drover deploy apply\n  curl %v\n", site.Topology.VIP(lab.V4))
}
