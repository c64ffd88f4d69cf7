package backup

import (
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/swap"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// excludes returns the configured exclude patterns, and the pattern for a restore's staging folders.
func (c *Config) excludes() tree.Excludes {
	return append(tree.Excludes{swap.Prefix + "*"}, c.Exclude...)
}

// excluded reports whether exclude leaves out a path, or a folder above it.
func (c *Config) excluded(path string) bool {
	for all := c.excludes(); path != filepath.Dir(path); path = filepath.Dir(path) {
		if all.Match(path) {
			return true
		}
	}
	return false
}

// holds reports whether a path belongs in the backups.
func (c *Config) holds(path string) bool {
	path = resolve(path)
	return !c.excluded(path) &&
		slices.ContainsFunc(c.Folders, func(folder string) bool { return tree.Within(path, resolve(folder)) })
}

// touches reports whether path is backed up, or contains a backed-up folder.
func (c *Config) touches(path string) bool {
	return c.holds(path) || slices.ContainsFunc(c.Folders, func(folder string) bool {
		return tree.Within(folder, path) || tree.Within(resolve(folder), resolve(path))
	})
}
