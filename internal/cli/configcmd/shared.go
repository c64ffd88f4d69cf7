package configcmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/director/sharedconfig"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// sharingCommands returns the subcommands of `drover config` for the directors of a cluster.
func sharingCommands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newShareCommand(env),
		newSharingCommand(env, "GET /v1/config/shared", &cobra.Command{
			Use:   "status",
			Short: "Show whether all directors run the shared keepalived.conf",
			Long: `Show whether the directors of the cluster share one keepalived.conf, and the
state of each.

Exit status: 0 if nothing is shared, or if each director that shares the file
runs it; 1 on an error; 2 if such a director does not run the shared file, or if
there is no quorum.`,
		}),
		newSharingCommand(env, "POST /v1/config/take", &cobra.Command{
			Use:   "take",
			Short: "Replace this director's keepalived.conf with the shared one",
			Long: `Drop an edit by hand, and put the shared configuration in force on this
director. The edit stays in "drover config history".`,
		}),
		newSharingCommand(env, "POST /v1/config/unshare", &cobra.Command{
			Use:   "unshare",
			Short: "Let each director keep its own keepalived.conf",
			Long:  "Stop sharing the configuration. Each director keeps the file that it has.",
		}),
	}
}

func newSharingCommand(env *ui.Env, route string, cmd *cobra.Command) *cobra.Command {
	var request sharedconfig.ShareReason
	var asJSON bool
	reads := strings.HasPrefix(route, "GET")

	cmd.Args = usage.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		client, err := local.Director()
		if err != nil {
			return err
		}

		var s sharedconfig.SharedConfig
		if err := client.Call(cmd.Context(), route, request, &s); err != nil {
			return err
		}

		if asJSON {
			err = ui.WriteJSON(env.Stdout, s)
		} else {
			err = drawSharedConfig(ui.NewPrinter(env), &s)
		}

		if err == nil && reads && !allInForce(&s) {
			return &exit.Error{Status: 2}
		}

		return err
	}

	if !reads {
		cmd.Flags().StringVar(&request.Reason, "reason", "", "reason, shown by drover changes")
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}

// allInForce reports whether each director is known to run the shared configuration, or to keep its own file.
func allInForce(s *sharedconfig.SharedConfig) bool {
	isStale := s.Shared && s.NoQuorum
	if isStale || s.Error != "" {
		return false
	}

	differs := func(d configfile.DirectorState) bool { return d.State != "in_force" && d.State != "own" }
	return !slices.ContainsFunc(s.Directors, differs)
}

func newShareCommand(env *ui.Env) *cobra.Command {
	var request sharedconfig.ShareRequest
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "share",
		Short: "Make all directors of the cluster use one keepalived.conf",
		Args:  usage.NoArgs,
		Long: `Merge the directors' files into one text, in which the lines that differ begin
with @ID. Each director checks that it reads the same settings as before, or
nothing changes. Included files are not shared. From then on, "drover config
apply" and the console change all directors.

Run it again to add a director that has joined since. On a director whose file
was edited by hand, it gives that file to all directors.`,
		Example: "  drover config share --dry-run\n  drover config share",
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := local.Director()
			if err != nil {
				return err
			}

			var result sharedconfig.ShareResult
			if err := client.Call(cmd.Context(), "POST /v1/config/share", request, &result); err != nil {
				return err
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, result)
			}

			p := ui.NewPrinter(env)
			switch {
			case request.DryRun:
				fmt.Fprintln(env.Stderr, "nothing was changed: the directors would share this text")
				return p.Printf("%s", result.Text)
			case result.Edit:
				err = p.Printf("shared this director's edit\n")
			case len(result.Merged) > 0:
				err = p.Printf("merged the files of %s; their settings are unchanged\n",
					strings.Join(result.Merged, ", "))
			default:
				err = p.Printf("there is nothing new to share\n")
			}

			if err != nil {
				return err
			}

			return drawDirectors(p, result.Directors)
		},
	}

	cmd.Flags().BoolVar(&request.DryRun, "dry-run", false, "print the text, and change nothing")
	cmd.Flags().StringVar(&request.Reason, "reason", "", "reason, shown by drover config history")
	return ui.WithJSONFlag(cmd, &asJSON)
}

func drawSharedConfig(p *ui.Printer, s *sharedconfig.SharedConfig) error {
	var text string
	switch {
	case s.Director == "":
		return p.Printf("this director is in no cluster, and keeps its own file\n")
	case s.On == "":
		text = "each director keeps its own file: \"drover config share\" merges them\n"
	default:
		text = fmt.Sprintf("last changed %s by %s on %s\n", walltime.Format(s.Changed), s.By, s.On)
	}

	if s.Unconfirmed {
		text += p.Styled(ui.Yellow, `it waits for "drover config confirm"`) + "\n"
	}
	if s.Error != "" {
		text += p.Styled(ui.Red, s.Error) + "\n"
	}
	if s.NoQuorum && s.Shared {
		text += p.Styled(ui.Yellow, fmt.Sprintf("no quorum: this state is %v old, and shared changes are refused",
			time.Since(s.AsOf).Round(time.Second))) + "\n" +
			"in an emergency, \"drover config apply --local\" changes this director alone\n"
	}

	if err := p.Printf("%s", text); err != nil || s.On == "" {
		return err
	}

	return drawDirectors(p, s.Directors)
}

var directorStateWords = map[string]string{
	"in_force": "in force",
	"behind":   "catching up",
	"refused":  "refused",
	"edited":   `edited by hand: run "drover config share" or "take" there`,
	"away":     "away: it catches up when it returns",
	"own":      `keeps its own file: "drover config share" adds it`,
}

// drawDirectors prints the state of the shared configuration on each director.
func drawDirectors(p *ui.Printer, directors []configfile.DirectorState) error {
	if len(directors) == 0 {
		return nil
	}

	rows := [][]ui.Cell{ui.Header("DIRECTOR", "SHARED CONFIGURATION")}
	reasons := ""
	for _, d := range directors {
		rows = append(rows, []ui.Cell{{Text: d.Name}, {Text: directorStateWords[d.State]}})
		if d.Reason != "" {
			reasons += d.Name + ": " + d.Reason + "\n"
		}
	}

	if err := p.Table(rows); err != nil {
		return err
	}

	return p.Printf("%s", reasons)
}
