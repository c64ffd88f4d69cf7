package deploy

import (
	"context"
	"os/exec"
	"strings"
)

// commitOf returns the git commit that a folder is from, with "+changes" if it differs from that. It returns "" if git
// tracks nothing in the folder, or is not installed.
func commitOf(ctx context.Context, folder string) string {
	git := func(arguments ...string) string {
		out, _ := exec.CommandContext(ctx, "git", append([]string{"-C", folder}, arguments...)...).Output() // nothing after an error
		return strings.TrimSpace(string(out))
	}

	if git("ls-tree", "--name-only", "HEAD", ".") == "" {
		return ""
	}

	commit := git("rev-parse", "--short=12", "HEAD")
	if git("--no-optional-locks", "status", "--porcelain", ".") != "" {
		commit += "+changes"
	}

	return commit
}
