// Package version knows which release and commit this program is, and implements `drover version`.
package version

import (
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// Release is Drover's version number. The distribution packages take their version from this constant.
const Release = "0.5.0"

// Command returns `drover version`.
func Command(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, and the commit that it was built from",
		Args:  usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return ui.NewPrinter(env).Printf("drover %s\n", String())
		},
	}
}

// String returns the release, followed by "+COMMIT" if the build has recorded the commit.
func String() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Release
	}
	return versionOf(info)
}

func versionOf(info *debug.BuildInfo) string {
	// Go writes v0.0.0-DATE-COMMIT for a commit that has no tag.
	commit := info.Main.Version[strings.LastIndex(info.Main.Version, "-")+1:]
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			commit = s.Value
		}
	}

	commit, _, _ = strings.Cut(commit, "+")
	if len(commit) < 12 || strings.Trim(commit, "0123456789abcdef") != "" {
		return Release
	}

	return Release + "+" + commit[:12]
}
