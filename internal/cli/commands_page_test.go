package cli

import (
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/test/must"
)

var update = flag.Bool("update", false, "rewrite docs/reference/commands.md")

// TestCommandsPage checks that docs/reference/commands.md matches the tree of commands.
func TestCommandsPage(t *testing.T) {
	const path = "../../docs/reference/commands.md"

	// Without an environment, nothing of this machine can get into the page.
	root := newRootCommand(&ui.Env{Getenv: func(string) string { return "" }})
	root.InitDefaultCompletionCmd()

	var want strings.Builder
	writeCommandsPage(&want, root)
	if *update {
		must.NoError(t, os.WriteFile(path, []byte(want.String()), 0o644))
	}

	got, err := os.ReadFile(path)
	must.NoError(t, err)
	if diff := cmp.Diff(want.String(), string(got)); diff != "" {
		t.Errorf("docs/reference/commands.md: run: go test ./internal/cli -run TestCommandsPage -update (-want +got):\n%s", diff)
	}
}

const commandsIntroduction = `# The commands of drover

This page has the help of every command. ` + "`drover help COMMAND`" + ` prints the same text in a terminal. The packages also install it as
man pages, one for each command with its subcommands: try ` + "`man drover` and `man drover-backup`" + `.

The exit status is 0 for success, 1 for an error, and 2 for wrong usage, unless a command's description says otherwise.

## Global flags
`

func writeCommandsPage(w io.Writer, root *cobra.Command) {
	fmt.Fprint(w, commandsIntroduction)
	fmt.Fprint(w, flagsHeader)
	fmt.Fprintln(w, "| `-h`, `--help` | print the command's help, and exit |")
	fmt.Fprintln(w, "| `-v`, `--version` | only without a command: print the version, and exit |")
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) { writeFlag(w, f) })

	fmt.Fprint(w, "\n## Index\n")
	for _, group := range append(root.Groups(), &cobra.Group{Title: "Other commands:"}) {
		members := slices.DeleteFunc(cmdtree.Visible(root), func(c *cobra.Command) bool { return c.GroupID != group.ID })
		fmt.Fprintf(w, "\n### %s\n", strings.TrimSuffix(group.Title, ":"))
		writeIndex(w, members)
	}

	for _, c := range cmdtree.Visible(root) {
		writeCommand(w, c, "##")
	}
}

func writeIndex(w io.Writer, commands []*cobra.Command) {
	fmt.Fprint(w, "\n| command | what it does |\n|---|---|\n")
	for _, c := range commands {
		fmt.Fprintf(w, "| %s | %s |\n", linkTo(c), asText(c.Short))
	}
}

func linkTo(c *cobra.Command) string {
	return fmt.Sprintf("[`%s`](#%s)", c.CommandPath(), strings.ReplaceAll(c.CommandPath(), " ", "-"))
}

// writeCommand writes the sections of a command and of its subcommands. level has the heading's # signs.
func writeCommand(w io.Writer, c *cobra.Command, level string) {
	inherited := c.InheritedFlags() // before UseLine, which then counts these flags too
	subcommands := cmdtree.Visible(c)

	usage := c.UseLine()
	if len(subcommands) > 0 {
		usage += "\n" + c.CommandPath() + " COMMAND"
	}
	fmt.Fprintf(w, "\n%s %s\n", level, c.CommandPath())
	writeFenced(w, "text", usage)

	if c.Long != "" {
		writeDescription(w, c.Long)
	} else {
		writeDescription(w, c.Short+".")
	}

	if c.Example != "" {
		fmt.Fprint(w, "\nExample:\n")
		writeFenced(w, "sh", c.Example)
	}

	if own := c.LocalFlags(); own.HasAvailableFlags() {
		fmt.Fprint(w, flagsHeader)
		own.VisitAll(func(f *pflag.Flag) { writeFlag(w, f) })
	}

	if inherited.HasAvailableFlags() {
		fmt.Fprintf(w, "\nThis command takes the flags of %s too.\n", linkTo(c.Parent()))
	}

	if len(subcommands) > 0 {
		writeIndex(w, subcommands)
	}
	for _, sub := range subcommands {
		writeCommand(w, sub, level+"#")
	}
}

// helpPart matches a run of indented lines, or a paragraph of other lines.
var helpPart = regexp.MustCompile(`(?m)(?:^[ \t].*\n)+|(?:^\S.*\n)+`)

// writeDescription writes a help text. Its indented lines are commands or tables, so they keep their layout.
func writeDescription(w io.Writer, help string) {
	for _, part := range helpPart.FindAllString(help+"\n", -1) {
		if part[0] == ' ' || part[0] == '\t' {
			writeFenced(w, "text", part)
			continue
		}

		part = strings.TrimPrefix(part, "#### ") // cobra's help for completion has such headings
		fmt.Fprintf(w, "\n%s\n", asText(strings.Join(strings.Fields(part), " ")))
	}
}

// writeFenced writes lines as a block of code, without the indentation of the first line.
func writeFenced(w io.Writer, language, lines string) {
	indent := lines[:len(lines)-len(strings.TrimLeft(lines, " \t"))]

	fmt.Fprintf(w, "\n```%s\n", language)
	for line := range strings.SplitSeq(strings.TrimRight(lines, "\n"), "\n") {
		fmt.Fprintln(w, strings.TrimPrefix(line, indent))
	}
	fmt.Fprintln(w, "```")
}

const flagsHeader = "\n| flag | what it does |\n|---|---|\n"

func writeFlag(w io.Writer, f *pflag.Flag) {
	if f.Hidden {
		return
	}

	value, usage := pflag.UnquoteUsage(f)
	if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		usage += " (default: " + f.DefValue + ")"
	}

	name := "--" + f.Name
	switch {
	case value == "":
	case f.NoOptDefVal != "":
		name += "[=" + value + "]"
	default:
		name += " " + value
	}

	name = "`" + strings.ReplaceAll(name, "|", `\|`) + "`"
	if f.Shorthand != "" {
		name = "`-" + f.Shorthand + "`, " + name
	}

	fmt.Fprintf(w, "| %s | %s |\n", name, asText(usage))
}

// markup matches what GitHub could take for markup in one line: a special character, an underscore at the edge of a
// word, or the start of a list or heading.
var markup = regexp.MustCompile("[\\\\`*<>\\[|~$&]|\\b_|_\\b|^#|^[-+] ")

// asText escapes a line of help, so that GitHub shows it as it is.
func asText(line string) string { return markup.ReplaceAllString(line, `\$0`) }

func TestAsText(t *testing.T) {
	for _, row := range []struct{ name, help, want string }{
		{"plain", "--force keeps ip_vs", "--force keeps ip_vs"},
		{"emphasis", "***7.2*** or _tcp", `\*\*\*7.2\*\*\* or \_tcp`},
		{"table and HTML", "a|b <c>", `a\|b \<c\>`},
		{"formula", "$A or $B", `\$A or \$B`},
		{"list", "- is the standard input", `\- is the standard input`},
	} {
		if got := asText(row.help); got != row.want {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}
