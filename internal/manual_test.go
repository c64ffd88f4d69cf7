package internal_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/drover-lvs/drover/test/must"
)

var (
	repository = os.DirFS("..")

	fenced   = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan = regexp.MustCompile("`[^`\n]*`")
	heading  = regexp.MustCompile(`(?m)^#+ +(.*)$`)
	link     = regexp.MustCompile(`\]\(([^)\s:]+)\)`) // a target without a scheme
	docsPath = regexp.MustCompile(`(?:^|[^\w/]|\.\./)(docs/[\w/.-]*\.md)(#[\w-]+)?`)
	spread   = regexp.MustCompile(`\(\S+ \.\. \S+\)`) // the lowest and highest of a benchmark's rounds
	number   = regexp.MustCompile(`\d[\d,]*(?:\.\d+)?`)
)

func TestLinks(t *testing.T) {
	t.Parallel()

	pages := map[string]map[string]string{}
	check := func(from, file, fragment string) {
		if _, err := fs.Stat(repository, file); err != nil {
			t.Errorf("%s: %s does not exist", from, file)
			return
		}

		if fragment == "" {
			return
		}
		if pages[file] == nil {
			pages[file] = sections(readText(t, file))
		}
		if _, ok := pages[file][fragment]; !ok {
			t.Errorf("%s: %s has no heading #%s", from, file, fragment)
		}
	}

	for _, name := range sourceFiles(t, ".md") {
		if name == "internal/proxy/proxyconf/reference.md" { // the start of a generated page, where its links are checked
			continue
		}

		prose := codeSpan.ReplaceAllString(fenced.ReplaceAllString(readText(t, name), ""), "")
		for _, m := range link.FindAllStringSubmatch(prose, -1) {
			file, fragment, _ := strings.Cut(m[1], "#")
			if file == "" {
				file = path.Base(name)
			}
			check(name, path.Join(path.Dir(name), file), fragment)
		}
	}

	for _, name := range sourceFiles(t, ".go", ".c", ".h", ".sh", ".yaml") {
		for line := range strings.Lines(readText(t, name)) {
			if !strings.Contains(line, "docs/") { // spares the pattern most lines
				continue
			}
			for _, m := range docsPath.FindAllStringSubmatch(line, -1) {
				check(name, m[1], strings.TrimPrefix(m[2], "#"))
			}
		}
	}
}

// TestReadmeFigures finds each number of README's table in the section that its row links to. README may round it.
func TestReadmeFigures(t *testing.T) {
	t.Parallel()

	rows := 0
	for row := range strings.Lines(sections(readText(t, "README.md"))["figures"]) {
		m := link.FindStringSubmatch(row)
		if m == nil {
			continue
		}

		rows++
		file, fragment, _ := strings.Cut(m[1], "#")
		measured := numbers(spread.ReplaceAllString(sections(readText(t, file))[fragment], ""))
		for _, figure := range numbers(strings.Replace(row, m[0], "", 1)) {
			_, decimals, _ := strings.Cut(figure, ".")
			if !slices.ContainsFunc(measured, func(s string) bool {
				value, err := strconv.ParseFloat(s, 64)
				return err == nil && fmt.Sprintf("%.*f", len(decimals), value) == figure
			}) {
				t.Errorf("README.md has the figure %s, which %s lacks", figure, m[1])
			}
		}
	}

	if rows == 0 {
		t.Error("README.md has no figures")
	}
}

// numbers returns the numbers in text, without their commas.
func numbers(text string) []string {
	return strings.Fields(strings.ReplaceAll(strings.Join(number.FindAllString(text, -1), " "), ",", ""))
}

// sections returns the prose below each heading of a page, by the anchor that GitHub gives the heading.
func sections(page string) map[string]string {
	page = fenced.ReplaceAllString(page, "")
	texts := heading.Split(page, -1)[1:]
	found := map[string]string{}
	seen := map[string]int{}
	for i, m := range heading.FindAllStringSubmatch(page, -1) {
		name := strings.Map(anchorRune, link.ReplaceAllString(m[1], ""))
		seen[name]++
		if seen[name] > 1 {
			name = fmt.Sprint(name, "-", seen[name]-1)
		}
		found[name] = texts[i]
	}

	return found
}

// anchorRune returns what a character of a heading becomes in its anchor, or -1 if it is dropped.
func anchorRune(r rune) rune {
	switch {
	case r == ' ':
		return '-'
	case r == '-', r == '_', unicode.IsLetter(r), unicode.IsNumber(r):
		return unicode.ToLower(r)
	}

	return -1
}

// sourceFiles returns the repository's files with these extensions. It needs no git, so it skips what builds create.
func sourceFiles(t *testing.T, extensions ...string) []string {
	t.Helper()

	var names []string
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", ".cache", "bin", "node_modules", "testdata"}, entry.Name()):
			return fs.SkipDir
		case entry.Type().IsRegular() && slices.Contains(extensions, path.Ext(name)):
			names = append(names, name)
		}

		return nil
	})
	must.NoError(t, err)

	return names
}

func readText(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(repository, name)
	must.NoError(t, err)
	return string(text)
}
