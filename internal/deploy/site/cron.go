package site

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

// A Job is a "cron" line.
type Job struct{ Name, Schedule, Command string }

const jobSyntax = `NAME "SCHEDULE" "COMMAND"`

func parseJob(l *keyword.Line) (Job, error) {
	words := l.Statement().Values()
	if len(words) != 3 || l.Statement().HasBlock {
		return Job{}, errors.New("expected " + jobSyntax + `, such as: cron tidy "0 3 * * *" "php tidy.php"`)
	}

	name, errName := ParseName(words[0])
	schedule, errSchedule := parseSchedule(words[1])
	command, errCommand := parseCommand(words[2])

	return Job{name, schedule, command}, cmp.Or(errName, errSchedule, errCommand)
}

// A cronField is one of the five fields of crontab(5).
type cronField struct {
	name      string
	low, high int
	names     string // of the values from low on
}

var cronFields = []cronField{
	{"minute", 0, 59, ""},
	{"hour", 0, 23, ""},
	{"day", 1, 31, ""},
	{"month", 1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"},
	{"weekday", 0, 7, "sun mon tue wed thu fri sat"},
}

// parseSchedule is strict, because cron ignores a whole file that has one mistake.
func parseSchedule(text string) (string, error) {
	if strings.HasPrefix(text, "@") {
		return OneOf("@hourly", "@daily", "@weekly", "@monthly", "@yearly")(text)
	}

	words := strings.Fields(strings.ToLower(text))
	if len(words) != len(cronFields) {
		return "", fmt.Errorf(`expected a schedule of five fields, such as "*/5 * * * *", not %q`, text)
	}

	for i, f := range cronFields {
		for item := range strings.SplitSeq(words[i], ",") {
			if !f.accepts(item) {
				return "", fmt.Errorf("the %s %q: expected *, a number from %d to %d, a range, or a step such as */2",
					f.name, item, f.low, f.high)
			}
		}
	}

	return strings.Join(words, " "), nil
}

func (f cronField) accepts(item string) bool {
	span, step, stepped := strings.Cut(item, "/")
	if n, err := strconv.ParseUint(step, 10, 8); stepped && (err != nil || n == 0 || int(n) > f.high+1) {
		return false
	}

	from, to, ranged := strings.Cut(span, "-")
	if ranged {
		return f.number(from) >= f.low && f.number(to) >= f.number(from)
	}

	return span == "*" || !stepped && f.number(span) >= f.low
}

// number returns a value below f.low if the word is not valid.
func (f cronField) number(word string) int {
	if n, err := strconv.ParseUint(word, 10, 8); err == nil && int(n) <= f.high {
		return int(n)
	}
	return f.low + slices.Index(strings.Fields(f.names), word)
}
