package labcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/mistake"
)

// newBreakCommand returns `drover lab break`, which lists the common mistakes or makes one.
func newBreakCommand(env *ui.Env) *cobra.Command {
	var name string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "break [MISTAKE]",
		Short: "Make a common mistake in a lab, or list the mistakes",
		Long: `Make a common LVS or keepalived mistake in a lab, to see its symptom and to
practise finding the cause. A lab has one mistake at a time, and "drover lab
mend" undoes it. Without an argument, list the mistakes and the labs they need.`,
		Example: `  drover lab up --services
  drover lab break no-vip
  drover lab curl --count 6
  drover lab mend`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usage.Errorf("lab break: expected at most one mistake, got %q", strings.Join(args, " "))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listMistakes(env, name, asJSON)
			}

			m, ok := mistake.Find(args[0])
			if !ok {
				return unknownMistake(args[0])
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()

			return breakLab(ctx, env, name, m, asJSON)
		},
	}

	nameFlag(cmd, &name)
	return ui.WithJSONFlag(cmd, &asJSON)
}

// MistakeNames returns the mistakes that `drover lab break` can make.
func MistakeNames() (names []string) {
	for _, m := range mistake.All() {
		names = append(names, m.Name)
	}
	return names
}

func unknownMistake(word string) error {
	if near := usage.Nearest(word, MistakeNames()); near != "" {
		return usage.Errorf("unknown mistake %q (did you mean %s?)", word, near)
	}
	return usage.Errorf("unknown mistake %q: drover lab break lists them", word)
}

// labCommand returns the command line for arguments of `drover lab`, in the lab with this name.
func labCommand(name, arguments string) string {
	words := strings.SplitN(arguments, " ", 2)
	if name != "lab" {
		words[0] += " --name " + name
	}
	return "drover lab " + strings.Join(words, " ")
}

// A mistakeEntry is a mistake as `lab break --json` prints it.
type mistakeEntry struct {
	mistake.Mistake
	LabUp   string           `json:"lab"` // the command that builds a lab for it
	Try     []string         `json:"try"`
	Changes []mistake.Change `json:"changes,omitempty"`
}

func newMistakeEntry(labName string, m mistake.Mistake) mistakeEntry {
	e := mistakeEntry{Mistake: m, LabUp: labCommand(labName, "up "+m.Lab.Flags())}
	doctor := "exec " + lab.Director + " -- drover doctor"
	if m.Lab == mistake.Pair {
		doctor = "exec " + lab.Directors[0] + " -- drover doctor"
	}

	for _, arguments := range append(m.Try, doctor) {
		e.Try = append(e.Try, labCommand(labName, arguments))
	}

	return e
}

// listMistakes prints the mistakes, grouped by the lab that they need.
func listMistakes(env *ui.Env, labName string, asJSON bool) error {
	var entries []mistakeEntry
	for _, m := range mistake.All() {
		entries = append(entries, newMistakeEntry(labName, m))
	}

	if asJSON {
		return ui.WriteJSON(env.Stdout, entries)
	}

	var text strings.Builder
	for _, kind := range []mistake.Kind{mistake.DR, mistake.NAT, mistake.TUN, mistake.Pair} {
		fmt.Fprintf(&text, "After %s:\n", labCommand(labName, "up "+kind.Flags()))
		for _, e := range entries {
			if e.Lab == kind {
				fmt.Fprintf(&text, "  %-19s %s\n", e.Name, e.Symptom)
			}
		}

		text.WriteString("\n")
	}

	return ui.NewPrinter(env).Printf("%sMake one with: %s\n", &text, labCommand(labName, "break MISTAKE"))
}

func breakLab(ctx context.Context, env *ui.Env, name string, m mistake.Mistake, asJSON bool) error {
	e := newMistakeEntry(name, m)
	l, err := lab.Open(name)
	if err == nil {
		e.Changes, err = mistake.Break(ctx, l, m)
	}

	switch {
	case errors.Is(err, lab.ErrNotUp):
		return fmt.Errorf("%w; build it with:\n  %s", err, e.LabUp)
	case errors.Is(err, mistake.ErrLab):
		return fmt.Errorf("%w; build it with:\n  %s\n  %s", err, labCommand(name, "down"), e.LabUp)
	case errors.Is(err, mistake.ErrBroken):
		return fmt.Errorf("%w; undo it with:\n  %s", err, labCommand(name, "mend"))
	case err != nil:
		return labError(err)
	case asJSON:
		return ui.WriteJSON(env.Stdout, e)
	}

	return printMistake(ui.NewPrinter(env), l, e)
}

func printMistake(p *ui.Printer, l *lab.Lab, e mistakeEntry) error {
	var text strings.Builder
	for i, c := range e.Changes {
		if i == 0 || c.Node != e.Changes[i-1].Node {
			fmt.Fprintf(&text, "\nOn %s:\n", c.Node)
		}
		fmt.Fprintf(&text, "  %s\n", strings.Join(c.Lines, "\n  "))
	}

	if l.DirectorFile(lab.Director) == "" {
		text.WriteString("\nThis lab has only the services that you add with ipvsadm.\n")
	}

	fmt.Fprintf(&text, "\nTry:\n  %s\n", strings.Join(e.Try, "\n  "))
	return errors.Join(
		p.Paragraph(ui.Bold, e.Name+": "+e.Symptom, ""),
		p.Paragraph(ui.Plain, e.Cause, ""),
		p.Printf("%s\nUndo it with: %s\n", &text, labCommand(l.Config.Name, "mend")),
	)
}
