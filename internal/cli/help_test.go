package cli

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
	"github.com/drover-lvs/drover/internal/cli/ui"
)

// TestHelpFitsTerminal checks that each command's help fits 80 columns.
func TestHelpFitsTerminal(t *testing.T) {
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		var out bytes.Buffer
		cmd.SetOut(&out)
		if err := cmd.Help(); err != nil {
			t.Errorf("%s: %v", cmd.CommandPath(), err)
		}
		if !strings.Contains(out.String(), "Usage:\n  drover") && cmd.HasParent() {
			t.Errorf("%s: no usage in the help:\n%s", cmd.CommandPath(), out.String())
		}

		if strings.Contains(out.String(), "[=true|false]") {
			t.Errorf("%s: a switch shows its values:\n%s", cmd.CommandPath(), out.String())
		}

		for line := range strings.Lines(out.String()) {
			if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > ui.ScreenWidth {
				t.Errorf("%s: a line of the help has %d columns, want at most %d: %s",
					cmd.CommandPath(), n, ui.ScreenWidth, line)
			}
		}

		for _, c := range cmd.Commands() {
			check(c)
		}
	}

	check(newRootCommand(&ui.Env{Stdin: strings.NewReader(""), Stdout: &bytes.Buffer{}, Stderr: &bytes.Buffer{}}))
}

func TestFirstScreen(t *testing.T) {
	for _, line := range []string{"", "--help", "help"} {
		status, help, stderr := runDrover(strings.Fields(line)...)
		if status != 0 || stderr != "" || strings.Count(help, "\n") >= 24 || strings.Count(help, "\n  ") != 12 ||
			!strings.Contains(help, "Get started:\n  demo      Watch") || !strings.Contains(help, "drover help all") {
			t.Errorf("drover %s: want twelve commands and the prompt in 24 lines; got status %d and\n%s%s",
				line, status, help, stderr)
		}
	}
}

func TestHelpAll(t *testing.T) {
	_, help, _ := runDrover("help", "all")
	wanted := []string{"Try it on this machine:\n  demo ", "-h, --help", "-v, --version"}
	for _, cmd := range cmdtree.Visible(newRootCommand(ui.SystemEnv())) {
		wanted = append(wanted, "\n  "+cmd.Name()+" ")
	}

	for _, text := range wanted {
		if !strings.Contains(help, text) {
			t.Errorf("the help lacks %q:\n%s", text, help)
		}
	}
}
