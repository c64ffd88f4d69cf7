package recipe

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
)

// A Folder has an app's code, on the administrator's machine.
type Folder struct {
	Path    string
	Exclude []string // as site.Hosting has them
}

func (f Folder) excludes(name string) bool {
	var rules replica.Rules
	for _, pattern := range f.Exclude {
		rules.Exclude = append(rules.Exclude, replica.Pattern(pattern))
	}

	return rules.Excludes(name)
}

// Has reports whether an upload of the folder has a file, folder or link with this name.
func (f Folder) Has(name string) bool {
	_, err := os.Lstat(filepath.Join(f.Path, name))
	return err == nil && !f.excludes(name)
}

// Walk calls visit for each file, folder and symbolic link that an upload has. It leaves out git's own folder.
func (f Folder) Walk(visit func(name string, entry fs.DirEntry) error) error {
	return filepath.WalkDir(f.Path+"/", func(path string, entry fs.DirEntry, err error) error {
		name, _ := filepath.Rel(f.Path, path) // unlike an fs.FS, this takes names that are not UTF-8
		if err != nil || name == "." {
			return err
		}

		switch {
		case entry.IsDir() && (entry.Name() == ".git" || f.excludes(name)):
			return fs.SkipDir
		case f.excludes(name) || entry.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0:
			return nil
		}

		return visit(name, entry)
	})
}
