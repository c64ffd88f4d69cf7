package syntax

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/glob"
)

// includes maps each include keyword to whether its pattern must match a file.
var includes = map[string]bool{
	"include":  false,
	"includer": false,
	"includem": true,
	"includew": true,
	"includeb": true,
	"includea": true,
}

// include processes an include directive. done is false if the line is not one.
func (r *reader) include(line string) (done bool, err error) {
	keyword, pattern := cutWord(line)
	some, ok := includes[keyword]
	if !ok {
		return false, nil
	}

	words := splitWords(pattern)
	if len(words) != 1 {
		r.Add(Finding{At: r.at, Severity: Error, Keyword: keyword, Reason: "expected the name of a file, or a pattern"})
		return true, nil
	}

	if len(r.included) > maxDepth {
		return true, r.endless()
	}

	if err := r.options.Watch.Include(r.at, words[0]); err != nil {
		return true, err
	}

	r.warnOfPasted(keyword, pattern)

	names, ok := braces(words[0])
	if !ok {
		return true, r.tooMany(maxBraceNames, fmt.Sprintf("names and %d bytes in the pattern of an include", maxPattern))
	}

	found := false
	var missing []error
	for _, name := range names {
		if err := r.spend(name); err != nil {
			return true, err
		}

		files, err := r.matching(name)
		switch {
		case errors.As(err, new(missingError)):
			missing = append(missing, err)
		case err != nil:
			r.Add(Finding{At: r.at, Severity: Error, Keyword: keyword, Reason: err.Error()})
		}

		for _, file := range files {
			found = true
			if err := r.includeFile(file, keyword); err != nil {
				return true, err
			}
		}
	}

	if !found && some {
		r.Add(Finding{At: r.at, Severity: Error, Keyword: keyword, Reason: "no file is named " + words[0]})
		return true, nil
	}

	for _, err := range missing {
		r.Add(Finding{At: r.at, Severity: Warning, Keyword: keyword, Reason: err.Error(), Missing: true})
	}

	return true, nil
}

func isPattern(name string) bool { return strings.ContainsAny(name, `*?[`) }

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// matching returns the files that an include's name or pattern stands for. A pattern skips folders. The error is a
// missingError if the named file, or the pattern's folder, does not exist. As in keepalived, a pattern may match
// nothing: the last file may have been deleted.
func (r *reader) matching(name string) ([]string, error) {
	path := name
	if !filepath.IsAbs(path) {
		path = filepath.Join(r.folder(), path)
	}

	m, known := r.matches[path]
	if !known {
		m.files, m.err = findFiles(name, path)
		r.matches[path] = m
	}

	return m.files, m.err
}

// A match is the result of looking for the files of an include.
type match struct {
	files []string
	err   error
}

func findFiles(name, path string) ([]string, error) {
	if !isPattern(name) {
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			return nil, missingError("no file is named " + name + ": create it, or remove the line that includes it")
		}
		return []string{path}, nil // reading it reports any other problem
	}

	pattern, err := glob.Parse(path)
	if err != nil {
		return nil, fmt.Errorf("the pattern %s is wrong: %w", name, err)
	}

	files, err := filepath.Glob(string(pattern))
	if err != nil {
		return nil, fmt.Errorf("the pattern %s is wrong: %w", name, err)
	}
	if len(files) > 0 {
		return slices.DeleteFunc(files, isFolder), nil
	}

	folder := filepath.Dir(path)
	for isPattern(folder) {
		folder = filepath.Dir(folder)
	}

	if _, err := os.ReadDir(folder); err != nil {
		return nil, missingError(fileError(folder, err).Error() + ": create the folder of " + name)
	}

	return nil, nil
}

// A missingError reports that an included file or its folder does not exist.
type missingError string

func (e missingError) Error() string { return string(e) }

// maxLoops is how many include cycles are reported before reading is aborted. With many files that all include each
// other, the number of paths through them explodes.
const maxLoops = 20

// includeFile reads an included file. If it can't be read, that is reported and the file is skipped.
func (r *reader) includeFile(file, keyword string) error {
	wrong := func(reason string) { r.Add(Finding{At: r.at, Severity: Error, Keyword: keyword, Reason: reason}) }
	if err := r.spend(file); err != nil {
		return err
	}

	s := r.sources[file]
	if s == nil {
		s = readIncluded(file)
		r.sources[file] = s
	}

	if s.err != nil {
		wrong(s.err.Error())
		return nil
	}

	if slices.ContainsFunc(r.included, func(other fs.FileInfo) bool { return os.SameFile(s.info, other) }) {
		r.loops++
		if r.loops > maxLoops {
			return fmt.Errorf("%s:%d: %s: files include each other endlessly: include each of them once",
				r.at.File, r.at.Line, keyword)
		}

		wrong(file + " includes itself: this line is ignored")
		return nil
	}

	return r.file(file, s)
}
