package agentcmd

import (
	_ "embed"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
)

// newCheckCommand returns `drover agent check`, which checks a drover.conf for errors.
func newCheckCommand(env *ui.Env) *cobra.Command {
	var file, id string
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Check a drover.conf for errors",
		Long: `Check a drover.conf. Each problem is printed as FILE:LINE: KEYWORD: REASON.

Exit status: 0 if the file can be used, even with warnings; 4 if it can't be
read; 5 for any error.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			parts, findings, err := daemon.Check(Kinds(), file, syntax.Options{ID: id})
			if err != nil {
				return &exit.Error{Status: config.StatusUnreadable, Err: err}
			}

			findings = append(findings, setuidFindings(file, id)...)
			p := ui.NewPrinter(env)
			for _, f := range findings {
				if err := conffile.PrintFinding(p, f); err != nil {
					return err
				}
			}

			wrong := len(keyword.Errors(findings))
			summary := human.Count(len(parts), "part") + ", " + human.Count(wrong, "error")
			if wrong < len(findings) {
				summary += ", " + human.Count(len(findings)-wrong, "warning")
			}

			if err := p.Printf("%s: %s\n", file, summary); err != nil {
				return err
			}

			if wrong > 0 {
				return &exit.Error{Status: config.StatusFindings}
			}

			return nil
		},
	}

	cmd.Flags().StringVarP(&file, "file", "f", conffile.Agent, "configuration file")
	cmd.Flags().StringVarP(&id, "config-id", "i", "", "also read the lines that begin with @ID")
	return cmd
}

// setuidFindings warns of files that file sync would refuse. It walks the trees, so only the check runs it.
func setuidFindings(file, id string) (findings []syntax.Finding) {
	c, _ := daemon.Settings[filesync.Config](filesync.Kind(), file, syntax.Options{ID: id}) // after an error it has no trees
	for _, warning := range c.SetuidWarnings() {
		findings = append(findings, syntax.Finding{
			At:       syntax.Position{File: file, Line: 1},
			Severity: syntax.Warning,
			Keyword:  "files",
			Reason:   warning,
			Advice:   true,
		})
	}

	return findings
}

//go:embed examples.md
var examples string

// newKeywordsCommand returns `drover agent keywords`, which prints the reference page for the keywords of drover.conf.
func newKeywordsCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "keywords",
		Short: "Print what each keyword of drover.conf does",
		Args:  usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return daemon.WriteKeywords(env.Stdout, Kinds(), keyword.ParseExamples(examples))
		},
	}
}
