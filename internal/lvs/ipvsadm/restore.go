package ipvsadm

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
)

// restore runs each line of stdin as a command line without the program's name (a word "ipvsadm" is skipped),
// all in one transaction. If the table returns an error, restore prints it and continues. If ipvsadm itself
// rejects a line, restore stops there. It returns the outcome of the last line.
//
// It reads all of stdin before it locks the data path, so that a slow program at the other end of the pipe does not
// block other commands, and half of a file never replaces the table.
func (s *session) restore() outcome {
	if s.restoring {
		return s.failed(tryHelp(s.name)) // a line -R would read the lines after it
	}

	rules, err := readRules(s.env.Stdin)
	if err != nil {
		return s.failed(err)
	}

	s.restoring = true
	s.inTransaction = true

	if s.script {
		s.ipvsadm([]string{"-C"})
	}

	last := s.restoreLines(rules)
	s.line = 0
	s.reportOverflow()

	if s.messages > mostMessages {
		s.printError(fmt.Sprintf("%d more errors are not shown", s.messages-mostMessages))
	}

	return s.finish(last)
}

// readRules returns the text of a restore. It refuses the whole text if a line is not text, or has
// a character that only looks plain: no option or value contains one, and stopping at that line
// would leave half of the rules.
func readRules(stdin io.Reader) (string, error) {
	rules, err := input.ReadRules(stdin)
	if err != nil {
		return "", &refusal{status: statusListing, text: "read rules: " + err.Error()}
	}

	for number, line := range input.Lines(rules) {
		err := input.CheckLine(line)
		if l, found := input.Find(line); found && !strings.HasPrefix(strings.TrimSpace(line), "#") {
			err = errors.New(l.String())
		}
		if err != nil {
			return "", &refusal{status: statusRefused, text: fmt.Sprintf("%v (line %d)", err, number)}
		}
	}

	return rules, nil
}

// restoreLines runs each line of rules, and returns the last outcome.
func (s *session) restoreLines(rules string) outcome {
	last := outcome{}
	for number, line := range input.Lines(rules) {
		s.line = number

		words := ruleWords(line)
		if len(words) == 0 || s.script && strings.HasPrefix(line, "#") {
			continue
		}

		last = s.ipvsadm(words)
		if last.final {
			return last
		}
	}

	if s.unsupported {
		last.status = statusRefused
	}

	return last
}

func ruleWords(line string) []string {
	var words []string
	for word := range strings.FieldsFuncSeq(line, func(r rune) bool { return r == ' ' || r == '\t' || r == '\r' || input.IsWideBlank(r) }) {
		if word != "ipvsadm" {
			words = append(words, word)
		}
	}

	return words
}

// saveScript implements ipvsadm-save: it runs -S, with -n if that is among the arguments.
func (s *session) saveScript(args []string) int {
	words := []string{"-S"}
	for _, arg := range args {
		switch {
		case arg == "-n":
			words = []string{"-S", "-n"}
		case strings.HasPrefix(arg, "-"):
			fmt.Fprint(s.env.Stderr, "ipvsadm-save: Script to save the IPVS table to stdout.\n"+
				"   With the -n option, prints out the table in numeric format.\n")
			return statusListing
		}
	}

	s.name = "ipvsadm"
	return s.ipvsadm(words).status
}

// restoreScript implements ipvsadm-restore: it replaces the whole table with the rules on stdin, in one transaction.
// Comment lines are skipped.
func (s *session) restoreScript() int {
	s.name = "ipvsadm"
	s.script = true
	return s.restore().status
}
