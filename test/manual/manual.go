// Package manual reads the fenced blocks of the manual's pages, so that tests run what readers type.
package manual

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// A Block is a fenced block of a page.
type Block struct {
	Line     int               // of the opening fence
	Heading  string            // the nearest one above the block
	Language string            // the word after the opening fence
	Indent   string            // of the fences, inside a numbered step
	Marks    map[string]string // the comments "<!-- NAME: VALUE -->" before the block; CONTRIBUTING.md lists them
	Lines    []string          // without Indent
}

// Text returns the lines, each with its newline.
func (b Block) Text() string { return strings.Join(b.Lines, "\n") + "\n" }

var (
	heading = regexp.MustCompile(`^#+ +(.+)$`)
	mark    = regexp.MustCompile(`^ *<!-- ([a-z ]+): (.+) -->$`)
	fence   = regexp.MustCompile("^( *)```(.*)$")
)

// Blocks returns the blocks of the page at path.
func Blocks(t testing.TB, path string) []Block {
	t.Helper()

	page, err := os.ReadFile(path)
	must.NoError(t, err)

	return parse(string(page))
}

// Scripts returns the text of each block of a page whose language is sh.
func Scripts(t testing.TB, path string) []string {
	t.Helper()

	var scripts []string
	for _, b := range Blocks(t, path) {
		if b.Language == "sh" {
			scripts = append(scripts, b.Text())
		}
	}

	return scripts
}

// Below returns the blocks between a heading and the next heading. The test fails if there are none.
func Below(t testing.TB, path, heading string) []Block {
	t.Helper()

	var blocks []Block
	for _, b := range Blocks(t, path) {
		if b.Heading == heading {
			blocks = append(blocks, b)
		}
	}

	if len(blocks) == 0 {
		t.Fatalf("%s has no block below the heading %q", path, heading)
	}

	return blocks
}

func parse(page string) []Block {
	var blocks []Block
	next := Block{Marks: map[string]string{}}
	inside := false

	for i, line := range strings.Split(page, "\n") {
		line = strings.TrimRight(line, " ")

		switch {
		case inside && fence.MatchString(line):
			inside = false
			blocks = append(blocks, next)
			next = Block{Heading: next.Heading, Marks: map[string]string{}}
		case inside:
			next.Lines = append(next.Lines, strings.TrimPrefix(line, next.Indent))
		case fence.MatchString(line):
			inside = true
			m := fence.FindStringSubmatch(line)
			next.Line = i + 1
			next.Indent = m[1]
			next.Language = m[2]
		case heading.MatchString(line):
			next.Heading = heading.FindStringSubmatch(line)[1]
		case mark.MatchString(line):
			m := mark.FindStringSubmatch(line)
			next.Marks[m[1]] = m[2]
		}
	}

	return blocks
}
