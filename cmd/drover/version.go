package main

import (
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// release is Drover's version number. The distribution packages take their version from this constant.
const release = "0.5.0"

func newVersionCommand(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, and the commit that it was built from",
		Args:  noArgs,
		RunE: func(*cobra.Command, []string) error {
			return newPrinter(env).printf("drover %s\n", programVersion())
		},
	}
}

// programVersion returns the release, followed by "+COMMIT" if the build has recorded the commit.
func programVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return release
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
		return release
	}
	return release + "+" + commit[:12]
}
