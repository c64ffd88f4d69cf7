package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/test/clitest"
)

func TestSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"stauts":            "1 drover: unknown command \"stauts\" for \"drover\"\n\nDid you mean this?\n\tstatus",
		"lab stauts --json": `2 drover: unknown command "stauts" for lab (did you mean status?)`,
		"lab pu":            `2 drover: unknown command "pu" for lab (did you mean up?)`,
		"acl remove 1":      `2 drover: unknown command "remove" for acl (did you mean del?)`,
		"mariadb switch":    `2 drover: unknown command "switch" for mariadb (did you mean switchover?)`,
		"help stauts":       `0 drover: no help for "stauts" (did you mean status?)`,
		"help lab pu":       `0 drover: no help for "pu" (did you mean up?)`,
		"lab zebra":         `2 drover: unknown command "zebra" for lab`,
		"status --jsno":     `2 drover: unknown flag: --jsno (did you mean --json?)`,
	} {
		status, _, stderr := runDrover(strings.Fields(line)...)
		clitest.Equal(t, line, want, fmt.Sprintf("%d %s", status, strings.TrimSpace(stderr)))
	}
}

func TestEverySubcommandIsSuggested(t *testing.T) {
	for _, parent := range cmdtree.All(newRootCommand(ui.SystemEnv()))[1:] {
		for _, cmd := range cmdtree.Visible(parent) {
			err := parent.ValidateArgs([]string{cmd.Name() + "q"})
			if err == nil || !strings.Contains(err.Error(), "did you mean "+cmd.Name()+"?") {
				t.Errorf("%sq: %v", cmd.CommandPath(), err)
			}
		}
	}
}

func TestFileAsArgument(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.conf")
	if err := os.WriteFile(file, []byte("nonsense\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, verb := range []string{"check", "show", "format"} {
		clitest.Equal(t, verb, fmt.Sprint(runDrover("config", verb, "-f", file)), fmt.Sprint(runDrover("config", verb, file)))
		status, _, _ := runDrover("config", verb, "-f", file, file)
		clitest.Equal(t, verb+" of two files", 2, status)
	}
}
