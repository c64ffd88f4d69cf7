package certs

import (
	"fmt"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// roots maps the real path of each folder that "files" serves to its path in the configuration.
type roots map[string]string

func servedRoots(table *route.Table) roots {
	all := roots{}
	seen := map[string]bool{}
	for _, a := range table.Actions() {
		if a.Files != nil && !seen[a.Files.Root] {
			all[realPath(a.Files.Root)] = a.Files.Root
			seen[a.Files.Root] = true
		}
	}

	return all
}

// refuse returns an error if clients could download the secret at path.
func (r roots) refuse(path string) error {
	if len(r) == 0 {
		return nil
	}

	for folder := realPath(path); ; folder = filepath.Dir(folder) {
		if root, served := r[folder]; served {
			return fmt.Errorf(`%s: "files %s" would serve its private key: move one of them`, path, root)
		}
		if folder == filepath.Dir(folder) {
			return nil
		}
	}
}

// realPath resolves the links in a path, as far as the path exists.
func realPath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}

	if resolved, err := privsep.EvalSymlinks(path); err == nil {
		return resolved
	}

	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(realPath(parent), filepath.Base(path))
	}

	return path
}
