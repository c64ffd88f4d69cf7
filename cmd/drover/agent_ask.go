package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os/signal"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// newAgentStatus returns `drover agent status`, which shows the parts that the agent runs and their problems.
func newAgentStatus(env *environment) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show which parts the agent runs, and what is wrong",
		Args:  noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := agentClient()
			if err != nil {
				return err
			}
			if asJSON {
				var raw json.RawMessage
				if err := client.Do(cmd.Context(), "GET", "/v1/status", nil, &raw); err != nil {
					return err
				}
				return writeJSON(env.stdout, raw)
			}
			var s daemon.Snapshot
			if err := client.Do(cmd.Context(), "GET", "/v1/status", nil, &s); err != nil {
				return err
			}
			return drawAgent(newPrinter(env), &s)
		},
	}
	return withJSONFlag(cmd, &asJSON)
}

var partStyles = map[string]style{"running": green, "failed": red, "stuck": red, "off": faint}

func drawAgent(p *printer, s *daemon.Snapshot) error {
	if err := p.printf("Agent: %s, up %s\n", s.Config, shortDuration(time.Since(s.Started))); err != nil {
		return err
	}
	for _, f := range s.Findings {
		if err := p.printf("%s\n", p.in(red, f)); err != nil {
			return err
		}
	}
	if err := drawAgentWarnings(p, s); err != nil {
		return err
	}
	rows := [][]cell{header("part", "state", "since")}
	for _, part := range s.Parts {
		since := ""
		if !part.Since.IsZero() {
			since = shortDuration(time.Since(part.Since))
		}
		rows = append(rows, []cell{{text: part.Name}, {text: part.State, style: partStyles[part.State]}, {text: since}})
	}
	if err := p.printf("\n"); err != nil {
		return err
	}
	if err := p.table(rows); err != nil {
		return err
	}
	for _, part := range s.Parts {
		if part.Error != "" {
			if err := p.printf("\n%s: %s\n", part.Name, p.in(red, part.Error)); err != nil {
				return err
			}
		}
	}
	return nil
}

func drawAgentWarnings(p *printer, s *daemon.Snapshot) error {
	for _, w := range s.Warnings {
		if err := p.printf("%s: %s\n", p.in(yellow, "warning"), w); err != nil {
			return err
		}
	}
	return nil
}

// warnTo returns a function that prints a warning about drover.conf, for a command that reads the file itself.
func warnTo(env *environment) func(syntax.Finding) {
	return func(f syntax.Finding) { fmt.Fprintf(env.stderr, "warning: %s\n", f) }
}

// newAgentLogs returns `drover agent logs`, which shows the agent's events.
func newAgentLogs(env *environment) *cobra.Command {
	var follow, asJSON bool
	cmd := &cobra.Command{
		Use:   "logs",
		Short: "Show the agent's events, such as repaired settings and backups",
		Args:  noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()
			return agentLogs(ctx, env, follow, asJSON)
		},
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep running, and show new events")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print each event as a line of JSON")
	return cmd
}

func agentLogs(ctx context.Context, env *environment, follow, asJSON bool) error {
	client, err := agentClient()
	if err != nil {
		return err
	}
	p := newPrinter(env)
	var seq uint64
	for first := true; first || follow; first = false {
		var events []daemon.Event
		err := client.Do(ctx, "GET", fmt.Sprintf("/v1/events?after=%d&wait=%t", seq, !first), nil, &events)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		for _, e := range events {
			seq = e.Seq
			if asJSON {
				err = json.NewEncoder(env.stdout).Encode(e)
			} else {
				err = p.printf("%s  %s: %s\n", p.in(faint, walltime.Format(e.Time)), e.Part, p.in(levelStyle(e.Level), e.Text()))
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func levelStyle(l slog.Level) style {
	switch {
	case l >= slog.LevelError:
		return red
	case l >= slog.LevelWarn:
		return yellow
	}
	return plain
}

// newAgentReload returns `drover agent reload`, which makes the agent reread its configuration. Unlike SIGHUP, it
// reports the result.
func newAgentReload(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:   "reload",
		Short: "Tell the agent to read its configuration again",
		Long: `Tell the agent to read its configuration again, and wait until it is in force.
With a mistake in the file nothing changes: the agent names each line, and the
exit status is 1.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := agentClient()
			if err != nil {
				return err
			}
			if err := client.Do(cmd.Context(), "POST", "/v1/reload", nil, nil); err != nil {
				return err
			}
			p := newPrinter(env)
			var s daemon.Snapshot
			_ = client.Do(cmd.Context(), "GET", "/v1/status", nil, &s) // the reload has succeeded, and the log has the warnings too
			if err := drawAgentWarnings(p, &s); err != nil {
				return err
			}
			return p.printf("The configuration is in force.\n")
		},
	}
}

// newAgentCheck returns `drover agent check`, which checks a drover.conf for errors.
func newAgentCheck(env *environment) *cobra.Command {
	var file, id string
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Check a drover.conf for errors",
		Long: `Check a drover.conf. Each problem is printed as FILE:LINE: KEYWORD: REASON.

Exit status: 0 if the file can be used, even with warnings; 4 if it can't be
read; 5 for any error.`,
		Args: noArgs,
		RunE: func(*cobra.Command, []string) error {
			parts, findings, err := daemon.Check(agentKinds(), file, syntax.Options{ID: id})
			if err != nil {
				return &exitError{config.StatusUnreadable, err}
			}
			findings = append(findings, setuidFindings(file, id)...)
			p := newPrinter(env)
			for _, f := range findings {
				if err := printFinding(p, f); err != nil {
					return err
				}
			}
			wrong := len(keyword.Errors(findings))
			summary := plural(len(parts), "part") + ", " + plural(wrong, "error")
			if wrong < len(findings) {
				summary += ", " + plural(len(findings)-wrong, "warning")
			}
			if err := p.printf("%s: %s\n", file, summary); err != nil {
				return err
			}
			if wrong > 0 {
				return &exitError{status: config.StatusFindings}
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", defaultAgentConfig, "configuration file")
	cmd.Flags().StringVarP(&id, "config-id", "i", "", "also read the lines that begin with @ID")
	return cmd
}

// setuidFindings warns of files that file sync would refuse. It walks the trees, so only the check runs it.
func setuidFindings(file, id string) (findings []syntax.Finding) {
	c, _ := daemon.Settings[filesync.Config](filesync.Kind(), file, syntax.Options{ID: id}) // after an error it has no trees
	for _, warning := range c.SetuidWarnings() {
		findings = append(findings, syntax.Finding{At: syntax.Position{File: file, Line: 1}, Severity: syntax.Warning, Keyword: "files", Reason: warning, Advice: true})
	}
	return findings
}

// newAgentKeywords returns `drover agent keywords`, which prints the reference page for the keywords of drover.conf.
func newAgentKeywords(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:   "keywords",
		Short: "Print what each keyword of drover.conf does",
		Args:  noArgs,
		RunE:  func(*cobra.Command, []string) error { return daemon.WriteKeywords(env.stdout, agentKinds()) },
	}
}
