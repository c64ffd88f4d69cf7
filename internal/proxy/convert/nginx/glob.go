package nginx

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// glob returns the files of an include as glob(3) does: no wildcard matches a leading dot, [!a] is
// [^a], and the whole paths are sorted. A folder that can't be read is an error, because nginx may
// find guards there.
func glob(pattern string) ([]string, error) {
	if !strings.ContainsAny(pattern, "*?[") {
		return []string{pattern}, nil
	}

	files, err := filepath.Glob(strings.ReplaceAll(pattern, "[!", "[^"))
	if err != nil || strings.Contains(pattern, "[:") {
		return nil, errors.New("expected a pattern with *, ? and sets such as [a-z]")
	}
	if len(files) == 0 {
		_, err = os.ReadDir(filepath.Dir(pattern))
	}

	files = slices.DeleteFunc(files, func(file string) bool { return hidden(pattern, file) })
	slices.Sort(files)
	return files, err
}

// hidden reports whether a part of an absolute path begins with a dot that the pattern does not spell out.
func hidden(pattern, file string) bool {
	for ; file != filepath.Dir(file); pattern, file = filepath.Dir(pattern), filepath.Dir(file) {
		if filepath.Base(file)[0] == '.' && !strings.HasPrefix(strings.TrimPrefix(filepath.Base(pattern), `\`), ".") {
			return true
		}
	}
	return false
}
