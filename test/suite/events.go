package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/drover-lvs/drover/"

// An event is a line of go test -json. See go doc test2json.
type event struct {
	Action, Package, Test, Output, OutputType string
}

// name returns "folder test", or the folder alone for an event of a whole package.
func (e event) name() string {
	return strings.TrimSpace(strings.TrimPrefix(e.Package, module) + " " + e.Test)
}

// A failure has the output of a test or command that failed.
type failure struct {
	name  string
	lines []string
	cause int // the index of the first error or panic in lines, or -1
}

// A tally counts the tests of one command.
type tally struct {
	passed   int
	skipped  []string
	failures []failure
	ended    map[string]bool     // by "folder test"
	running  map[string]*failure // the output so far; under "" that which belongs to no package
}

var (
	frame = regexp.MustCompile(`^\s*(=== (RUN|PAUSE|CONT|NAME) |--- (PASS|FAIL|SKIP): )`)
	// otherRow is what tier.Case says about a row of the test's twin.
	otherRow = regexp.MustCompile(`: runs in Test\w+$`)
)

// count reads a command's output to its end. It writes all of it to log as plain text, and each package's result and
// whatever is not from a test to screen.
func count(output io.Reader, log, screen io.Writer, p *progress) *tally {
	t := &tally{ended: map[string]bool{}, running: map[string]*failure{}}
	var current string // the test whose output the log got last
	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		var e event
		if json.Unmarshal([]byte(line), &e) != nil || e.Action == "" {
			e = event{Output: line}
		}

		if e.Output != "" && e.Test != "" {
			if e.Test != current && !frame.MatchString(e.Output) {
				fmt.Fprintln(log, "=== NAME ", e.Test)
			}
			current = e.Test
		}

		fmt.Fprint(log, e.Output)
		if e.Package == "" || strings.HasPrefix(e.Output, "FAIL\t") ||
			strings.HasPrefix(e.Output, "ok  \t") && !strings.Contains(e.Output, "[no tests to run]") {
			fmt.Fprint(screen, strings.Replace(e.Output, module, "", 1))
		}

		t.add(e)
		p.add(e)

		if err != nil {
			return t
		}
	}
}

func (t *tally) add(e event) {
	name := e.name()
	f := t.running[name]
	if f == nil {
		f = &failure{name: name, cause: -1}
		t.running[name] = f
	}

	switch e.Action {
	default:
		f.add(e)
		return
	case "pass":
		if e.Test != "" && !strings.Contains(e.Test, "/") {
			t.passed++
		}
	case "skip":
		if e.Test != "" && !slices.ContainsFunc(f.lines, otherRow.MatchString) {
			t.skipped = append(t.skipped, name)
		}
	case "fail":
		t.fail(f)
	}

	t.ended[name] = true
	delete(t.running, name)
}

func (f *failure) add(e event) {
	if e.Output == "" || frame.MatchString(e.Output) {
		return
	}

	crash := strings.HasPrefix(e.Output, "panic: ") || strings.HasPrefix(e.Output, "fatal error: ") ||
		strings.HasPrefix(e.Output, "WARNING: DATA RACE")
	if f.cause < 0 && (crash || e.OutputType == "error") {
		f.cause = len(f.lines)
	}

	f.lines = append(f.lines, strings.TrimRight(e.Output, "\n"))
}

// fail records a failed test or package, unless it failed only because one of its parts did.
func (t *tally) fail(f *failure) {
	separator := " "
	if strings.Contains(f.name, " ") {
		separator = "/"
	}

	isPart := func(other failure) bool { return strings.HasPrefix(other.name, f.name+separator) }
	for name, other := range t.running { // after a crash or a timeout, a test has no end
		if isPart(*other) && other.cause >= 0 {
			t.failures = append(t.failures, *other)
			delete(t.running, name)
		}
	}

	if f.cause >= 0 || !slices.ContainsFunc(t.failures, isPart) {
		t.failures = append(t.failures, *f)
	}
}

// exited records that the command failed. Its own output has the errors of compilers and scripts.
func (t *tally) exited(c command, err error) {
	if own := t.running[""]; len(own.lines) > 0 || len(t.failures) == 0 {
		t.failures = append(t.failures, failure{name: fmt.Sprintf("%s: %v", c, err), lines: own.lines, cause: -1})
	}
}
