package help

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// PagesCommand returns `drover pages`, which generates man pages and shell completions from the commands, for
// packaging.
func PagesCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "pages FOLDER",
		Short:  "Write man pages and shell completions, for a package",
		Hidden: true,
		Args:   usage.ExactArgs("FOLDER", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return writePages(cmd.Root(), args[0])
		},
	}
}

func writePages(root *cobra.Command, folder string) error {
	man := filepath.Join(folder, "man8")
	if err := os.MkdirAll(man, 0o755); err != nil {
		return err
	}

	root.InitDefaultHelpCmd()
	failed := []error{
		root.GenBashCompletionFileV2(filepath.Join(folder, "drover.bash"), true),
		root.GenZshCompletionFile(filepath.Join(folder, "drover.zsh")),
		root.GenFishCompletionFile(filepath.Join(folder, "drover.fish"), true),
		os.WriteFile(filepath.Join(man, "drover.8"), []byte(rootPage(root)), 0o644),
	}

	for _, c := range cmdtree.Visible(root) {
		failed = append(failed, os.WriteFile(filepath.Join(man, "drover-"+c.Name()+".8"), []byte(commandPage(c)), 0o644))
	}

	return errors.Join(failed...)
}

// rootPage returns the man page drover(8), in the macros of man(7).
func rootPage(root *cobra.Command) string {
	var b strings.Builder
	manHeading(&b, "drover", root.Short)
	b.WriteString(".SH SYNOPSIS\n.B drover\n\\fICOMMAND\\fR [\\fIARGUMENT\\fR...]\n.SH COMMANDS\n" +
		"Each has a page of its own, and \\fB\\-\\-help\\fR.\n")

	for _, c := range cmdtree.Visible(root) {
		fmt.Fprintf(&b, ".TP\n.BR drover\\-%s (8)\n%s\n", roff(c.Name()), roff(c.Short))
	}

	b.WriteString(manFiles)
	b.WriteString(".SH EXIT STATUS\n0, 1 for an error, 2 for wrong usage; where a command has others, its page says so.\n")
	b.WriteString(".SH SEE ALSO\n.BR ipvsadm (8),\n.BR keepalived.conf (5)\n")

	return b.String()
}

const manFiles = `.SH FILES
.TP
.I /etc/keepalived/keepalived.conf
The configuration of the director, which the unit
.B drover
runs.
.TP
.I /etc/drover/director.saved
What was typed by hand on a director and kept by "drover save \-\-boot"; the unit
.B drover\-saved
restores it at boot.
.TP
.I /etc/drover/realserver.saved
The same of a real server, for the unit
.BR drover\-realserver .
.TP
.I /var/lib/drover
What the director keeps over its restart.
.TP
.I /run/drover
What is loaded in the kernel, until the next boot.
`

// commandPage returns the man page of a command and its subcommands.
func commandPage(c *cobra.Command) string {
	var b strings.Builder
	manHeading(&b, "drover-"+c.Name(), c.Short)
	b.WriteString(".SH SYNOPSIS\n")

	commands := []*cobra.Command{c}
	if below := cmdtree.Visible(c); len(below) > 0 {
		commands = below
	}

	for _, each := range commands {
		fmt.Fprintf(&b, ".B %s\n.br\n", roff(each.UseLine()))
	}

	b.WriteString(".SH DESCRIPTION\n")
	manDescription(&b, c)
	manFlags(&b, c)

	for _, sub := range cmdtree.Visible(c) {
		fmt.Fprintf(&b, ".SH %s\n", strings.ToUpper(roff(strings.TrimPrefix(sub.CommandPath(), "drover "))))
		manDescription(&b, sub)
		manFlags(&b, sub)
	}

	b.WriteString(".SH SEE ALSO\n.BR drover (8)\n")
	return b.String()
}

func manHeading(b *strings.Builder, name, short string) {
	fmt.Fprintf(b, ".TH %s 8 \"\" Drover \"System administration\"\n.SH NAME\n%s \\- %s\n",
		strings.ToUpper(roff(name)), roff(name), roff(short))
}

// manDescription writes a command's help and examples. It keeps their line breaks, because they may hold tables.
func manDescription(b *strings.Builder, c *cobra.Command) {
	text := c.Long
	if text == "" {
		text = c.Short + "."
	}

	b.WriteString(".nf\n" + roff(text) + "\n.fi\n")
	if c.Example != "" {
		b.WriteString(".PP\nExample:\n.PP\n.nf\n" + roff(c.Example) + "\n.fi\n")
	}
}

func manFlags(b *strings.Builder, c *cobra.Command) {
	c.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}

		value, usage := pflag.UnquoteUsage(f)
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}

		fmt.Fprintf(b, ".TP\n\\fB%s\\fR \\fI%s\\fR\n%s\n", roff(name), roff(value), roff(usage))
	})
}

// roff escapes a text for troff(1).
func roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(text)

	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
			lines[i] = `\&` + line
		}
	}

	return strings.Join(lines, "\n")
}
