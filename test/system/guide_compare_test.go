package system

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var (
	clock    = regexp.MustCompile(`^\d\d:\d\d:\d\d\.\d{3} `)
	moment   = regexp.MustCompile(`(\d{4}-\d\d-\d\d|\bby) \d\d:\d\d:\d\d`)
	began    = regexp.MustCompile(`\b\d\d:\d\d:\d\d(\)| \()`) // of a problem
	duration = regexp.MustCompile(`\b\d+(\.\d+)? ?(ms|µs|s|m(\d+s)?|h(\d+m)?(\d+s)?)\b`)
	fraction = regexp.MustCompile(`\b\d+\.\d+(e[+-]\d+)?$`)
	held     = regexp.MustCompile(`_connections \d+$`) // in the table now, also those that are over
	version  = regexp.MustCompile(`version="[^"]*"`)
	port     = regexp.MustCompile(`(203\.0\.113\.10|192\.0\.2\.100):[3-6]\d{4}`) // one that the client has drawn
	bound    = regexp.MustCompile(`(client 192\.0\.2\.(?:1|200)):\d+,`)          // one that FULLNAT has drawn
	expiry   = regexp.MustCompile(`^(TCP|UDP|IP) +\d\d:\d\d`)
	process  = regexp.MustCompile(`\bpid \d+`)
	packets  = regexp.MustCompile(`( +\d+){4}$`) // with the bytes: TCP is free to join what it acknowledges
	forwards = regexp.MustCompile(`^(  (?:(?:forward|answer|decap) +\w+|packets|\d  .* any) +)[1-9][\d,]*\b`)
	ageing   = regexp.MustCompile(`\b(REACHABLE|STALE|DELAY|PROBE|\d+sec)\b`) // neighbours and routes
	lowered  = regexp.MustCompile(`\b[1-9]\d* lowered`)
	peerLink = regexp.MustCompile(`@if\d+`)
	synced   = regexp.MustCompile(`(in step, with|:8849 +TIME) +\d+( connections?)?`)
	blanks   = regexp.MustCompile(` {2,}`)
	endpoint = regexp.MustCompile(`\[[^]]*\]:\w+:\d+`)
)

// joinEvents puts an event that was wrapped on one line.
func joinEvents(lines []string) (joined []string) {
	for _, line := range lines {
		last := len(joined) - 1
		if last >= 0 && clock.MatchString(joined[last]) && strings.HasPrefix(line, strings.Repeat(" ", len("15:04:05.000  "))) {
			joined[last] += " " + strings.TrimSpace(line)
		} else {
			joined = append(joined, line)
		}
	}

	return joined
}

// comparable masks times and column widths. It returns events separately, by subject, because either of two servers can
// answer first.
func comparable(lines []string) (out []string, events map[string][]string) {
	events = map[string][]string{}
	for _, line := range joinEvents(lines) {
		event := clock.MatchString(line)

		for _, r := range []struct {
			what *regexp.Regexp
			as   string
		}{
			{clock, "CLOCK "},
			{moment, "MOMENT"},
			{began, "CLOCK)"},
			{duration, "TIME"},
			{fraction, "NUMBER"},
			{held, "_connections NUMBER"},
			{version, "VERSION"},
			{port, "$1:PORT"},
			{bound, "$1:PORT,"},
			{expiry, "$1 EXPIRY"},
			{process, "pid NUMBER"},
			{packets, " PACKETS"},
			{forwards, "${1}PACKETS"},
			{ageing, "AGE"},
			{lowered, "some lowered"},
			{peerLink, "@PEER"},
			{synced, "$1 SOME"},
			{blanks, "  "},
		} {
			line = r.what.ReplaceAllString(line, r.as)
		}

		if event {
			about := endpoint.FindString(line)
			events[about] = append(events[about], line)
		} else {
			out = append(out, line)
		}
	}

	sortConnections(out)
	return out, events
}

// sortConnections sorts each run of lines of "ipvsadm -Lnc", which come in the order of a hash.
func sortConnections(lines []string) {
	first := 0
	for i, line := range lines {
		if strings.Contains(line, " EXPIRY") {
			slices.Sort(lines[first : i+1])
		} else {
			first = i + 1
		}
	}
}

// differs compares a page's output with the real one. If checks timed out on a busy machine, servers came and went more
// often. The page's events must then appear in order, and others may lie between them.
func differs(page, run []string, timeouts bool) string {
	want, wantEvents := comparable(page)
	got, gotEvents := comparable(run)
	if slices.Contains(want, "...") && fitsWithGaps(want, got) {
		got = want
		timeouts = true // events may be left out too
	}

	if timeouts {
		for i := range min(len(want), len(got)) {
			if strings.Contains(want[i], "  start") { // in this state since the director began
				got[i] = strings.Replace(got[i], "  TIME ago", "  start", 1)
			}
		}

		for about, events := range gotEvents {
			gotEvents[about] = common(wantEvents[about], events)
		}

		maps.DeleteFunc(gotEvents, func(_ string, events []string) bool { return len(events) == 0 })
	}

	return cmp.Diff(want, got) + cmp.Diff(wantEvents, gotEvents)
}

// fitsWithGaps reports whether the lines are equal, where "..." stands for any number of lines.
func fitsWithGaps(want, got []string) bool {
	switch {
	case len(want) == 0:
		return len(got) == 0
	case want[0] == "...":
		return fitsWithGaps(want[1:], got) || len(got) > 0 && fitsWithGaps(want, got[1:])
	}

	return len(got) > 0 && want[0] == got[0] && fitsWithGaps(want[1:], got[1:])
}

// common returns the lines of list that other has too, in the same order.
func common(list, other []string) (found []string) {
	for _, line := range list {
		if i := slices.Index(other, line); i >= 0 {
			found = append(found, line)
			other = other[i+1:]
		}
	}

	return found
}

func TestGuideComparison(t *testing.T) {
	t.Parallel()

	const (
		up1, up2 = "18:40:21.013  TCP connection to [192.0.2.11]:tcp:80 success.", "18:40:22.212  TCP connection to [192.0.2.12]:tcp:80 success."
		down1    = "18:40:31.235  Removing service [192.0.2.11]:tcp:80 from VS [192.0.2.100]:tcp:80: TCP_CHECK: connection refused"
		late2    = "18:40:32.235  Removing service [192.0.2.12]:tcp:80 from VS [192.0.2.100]:tcp:80: TCP_CHECK: no answer in 1s"
		start    = "  [192.0.2.11]:tcp:80  up      2  start"
		ago      = "  [192.0.2.11]:tcp:80  up  2  11s ago"
	)

	for _, row := range []struct {
		name        string
		page, run   []string
		quiet, slow bool // alike without timeouts, and with some
	}{
		{"other times", []string{up1, "after 37ms"}, []string{strings.Replace(up1, "18:40", "19:41", 1), "after 1.5 s"}, true, true},
		{"two servers the other way round", []string{up1, up2}, []string{up2, up1}, true, true},
		{"one server the other way round", []string{up1, down1}, []string{down1, up1}, false, false},
		{"an event is missing", []string{up1, down1}, []string{up1}, false, false},
		{"a server was away in between", []string{up1, up2, down1}, []string{up1, up2, late2, up2, down1}, false, true},
		{"in its state for less long", []string{start}, []string{ago}, false, true},
		{"in its state since the beginning", []string{ago}, []string{start}, false, false},
		{"lines left out", []string{"...", "b", "..."}, []string{"a", "a", "b"}, true, true},
		{"a line missing after a gap", []string{"...", "b"}, []string{"a", "c"}, false, false},
		{"another line", []string{start}, []string{strings.Replace(start, "up", "down", 1)}, false, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			for timeouts, want := range map[bool]bool{false: row.quiet, true: row.slow} {
				if diff := differs(row.page, row.run, timeouts); (diff == "") != want {
					t.Errorf("with timeouts %t: alike %t, want %t\n%s", timeouts, !want, want, diff)
				}
			}
		})
	}
}
