package cli

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// TestGuideNamesRealCommands looks up each command and flag that the guide mentions, also in its
// prose and in blocks that no lab can run.
func TestGuideNamesRealCommands(t *testing.T) {
	english, _ := filepath.Glob("../../docs/guide/*.md")
	chinese, _ := filepath.Glob("../../docs/guide/zh/*.md")
	mention := regexp.MustCompile("(?m)(?:^ *|`|# |-- )(?:bin/)?drover ([a-z][^`|&;#<>\"'\n]*)")
	root := newRootCommand(ui.SystemEnv())
	root.InitDefaultCompletionCmd()

	for _, page := range append(english, chinese...) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}

		for _, m := range mention.FindAllStringSubmatch(string(text), -1) {
			cmd, rest, err := root.Find(strings.Fields(strings.TrimSuffix(m[1], "...")))
			cmd.InitDefaultHelpFlag()
			if unknown, ok := errors.AsType[*pflag.NotExistError](cmd.ParseFlags(rest)); ok {
				err = unknown
			} else if err == nil && cmd.HasAvailableSubCommands() && len(rest) > 0 && rest[0][0] != '-' {
				err = cmd.ValidateArgs(rest[:1])
			}
			if err != nil {
				t.Errorf("%s: drover %s: %v", page, m[1], err)
			}
		}
	}
}
