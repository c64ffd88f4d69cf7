package main

import (
	"fmt"
	"go/build/constraint"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// A test is a Test or Fuzz function of the tree.
type test struct {
	folder, name string
	module       string          // the folder of its go.mod; empty for the main module
	constraint   constraint.Expr // its file's go:build line, or nil
}

func (t test) String() string { return t.folder + " " + t.name }

func (t test) builtWith(tags ...string) bool {
	return t.constraint == nil || t.constraint.Eval(func(tag string) bool { return slices.Contains(tags, tag) })
}

var testFunction = regexp.MustCompile(`^func ((?:Test|Fuzz)\w*)\((?:\w+ )?\*testing\.[TF]\)`)

// findTests returns all tests below root, whatever their build tags.
func findTests(root string) (all []test, err error) {
	tree := os.DirFS(root)
	err = fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "bin", "node_modules", "testdata"}, entry.Name()):
			return fs.SkipDir
		case strings.HasSuffix(file, "_test.go"):
			found, err := testsInFile(tree, file)
			all = append(all, found...)
			return err
		}

		return nil
	})

	return all, err
}

func testsInFile(tree fs.FS, file string) (all []test, err error) {
	text, err := fs.ReadFile(tree, file)
	if err != nil {
		return nil, err
	}

	t := test{folder: path.Dir(file)}
	for folder := t.folder; folder != "." && t.module == ""; folder = path.Dir(folder) {
		if _, err := fs.Stat(tree, folder+"/go.mod"); err == nil {
			t.module = folder
		}
	}

	for line := range strings.Lines(string(text)) {
		if constraint.IsGoBuild(line) {
			if t.constraint, err = constraint.Parse(line); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
		} else if match := testFunction.FindStringSubmatch(line); match != nil {
			t.name = match[1]
			all = append(all, t)
		}
	}

	return all, nil
}
