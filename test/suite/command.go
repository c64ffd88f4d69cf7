package main

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A command is a program and its arguments, separated by blanks. No shell reads it. Flags have the form -name=value.
// $SEED stands for the seed, and $SEED+N for a later one.
type command string

var (
	seedWord = regexp.MustCompile(`\$SEED(\+\d+)?`)
	// machineScript matches a script that runs its folder's tests in a virtual machine.
	machineScript = regexp.MustCompile(`(test/\w+)/run\.sh`)
)

// flag returns the value of a flag of go test, or of the test binary.
func (c command) flag(name string) string {
	for word := range strings.FieldsSeq(string(c)) {
		if key, value, _ := strings.Cut(word, "="); key == "-"+name || key == "-test."+name {
			return value
		}
	}
	return ""
}

// packages returns the folders whose tests the command runs. A last element "..." includes the subfolders.
func (c command) packages() (patterns []string) {
	if script := machineScript.FindStringSubmatch(string(c)); script != nil {
		return script[1:]
	}

	_, arguments, _ := strings.Cut(string(c), "go test ")
	for word := range strings.FieldsSeq(arguments) {
		if strings.HasPrefix(word, "./") {
			patterns = append(patterns, path.Join(c.flag("C"), word))
		}
	}

	return patterns
}

// selects reports whether the command runs a test, or some of its subtests.
func (c command) selects(t test) bool {
	inFolder := func(pattern string) bool {
		parent, tree := strings.CutSuffix(pattern, "...")
		return t.folder == pattern || tree && strings.HasPrefix(t.folder+"/", parent)
	}
	if t.module != c.flag("C") || !slices.ContainsFunc(c.packages(), inFolder) {
		return false
	}

	tags := strings.Split(c.flag("tags"), ",")
	if machineScript.MatchString(string(c)) {
		tags = []string{"kernel61"}
		if t.builtWith() { // it needs no virtual machine
			return false
		}
	}

	if slices.Contains(strings.Fields(string(c)), "-race") {
		tags = append(tags, "race")
	}
	if !t.builtWith(tags...) {
		return false
	}

	matches := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(t.name) }
	if fuzz := c.flag("fuzz"); fuzz != "" {
		return matches(fuzz)
	}

	run, _, _ := strings.Cut(c.flag("run"), "/")
	skip := c.flag("skip")
	return matches(run) && (skip == "" || !matches(skip)) // a pattern for subtests matches no test's name
}

// argv returns what to execute. Tests then print the events of go test -json, and dump their stacks after the timeout.
func (c command) argv(seed uint64, timeout time.Duration) []string {
	text := seedWord.ReplaceAllStringFunc(string(c), func(word string) string {
		offset, _ := strconv.ParseUint(strings.TrimPrefix(word, "$SEED+"), 10, 64) // 0 if there is none
		return strconv.FormatUint(seed+offset, 10)
	})

	if script := machineScript.FindStringSubmatch(text); script != nil {
		text = fmt.Sprintf("env DROVER_KERNEL_TIMEOUT=%.0f go tool test2json -p %s %s",
			timeout.Seconds(), script[1], text)
	} else if len(c.packages()) > 0 {
		text = strings.Replace(text, " ./", " -json -vet=off -count=1 -timeout="+timeout.String()+" ./", 1)
	}

	return strings.Fields(text)
}
