package checker

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// TestStep feeds results to step: "+" is a success and "-" a failure. The state after each is "u" or "d", in capitals
// if it is reported as a change. "'" marks a retry.
func TestStep(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name    string
		begin   State
		retry   int
		answers string
		want    string
	}{
		{"up, and so it is", State{Up: true}, 1, "+++", "u u u"},
		{"the very first failure is enough", State{Up: true}, 3, "-", "D"},
		{"alpha: down until it is asked", State{}, 1, "+-", "U u'"},
		{"alpha: and not there", State{}, 1, "--+", "d d U"},
		{"a failure is asked again", State{Up: true}, 1, "+-+", "u u' u"},
		{"retry 1: the second failure counts", State{Up: true}, 1, "+--", "u u' D"},
		{"retry 0: the first", State{Up: true}, 0, "+-", "u D"},
		{"retry 3", State{Up: true}, 3, "+----", "u u' u' u' D"},
		{"a success between starts anew", State{Up: true}, 1, "+-+-+-", "u u' u u' u u'"},
		{"one success brings it up", State{Up: true}, 1, "+--+", "u u' D U"},
		{"after a restart: known and down", State{HasRun: true}, 1, "-+", "d U"},
		{"after a restart: known and up", State{Up: true, HasRun: true}, 1, "--", "u' D"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			timing := Timing{Delay: 10 * time.Second, Retry: c.retry, RetryDelay: time.Second}
			state := c.begin
			var words []string
			for _, answer := range c.answers {
				next, report, retry := step(state, Result{OK: answer == '+'}, &timing)
				word := "d"
				if next.Up {
					word = "u"
				}
				if report.Changed {
					word = strings.ToUpper(word)
				}
				if retry {
					word += "'"
				}

				words = append(words, word)
				state = next
			}

			if diff := cmp.Diff(c.want, strings.Join(words, " ")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// TestSchedule checks that probes spread out again after a stall, and that two probes of one check are never too close.
func TestSchedule(t *testing.T) {
	t.Parallel()

	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name        string
		asked, want time.Duration // after begin, when it was due
	}{
		{"at its moment", 0, 10 * time.Second},
		{"a little late", time.Second, 10 * time.Second},
		{"nearly half a delay late", 4900 * time.Millisecond, 10 * time.Second},
		{"so late that the next would follow too closely", 6 * time.Second, 20 * time.Second},
		{"after many", 93 * time.Second, 100 * time.Second},
	} {
		s := schedule{every: 10 * time.Second, next: begin}
		now := begin.Add(c.asked)
		if got := c.asked + s.after(now); got != c.want {
			t.Errorf("%s: due at %v, want %v", c.name, got, c.want)
		}
	}
}

// numberFile returns a FILE_CHECK, and a function that writes its file: 0 is up, 1 is down.
func numberFile(t *testing.T) (check Check, set func(int)) {
	path := filepath.Join(t.TempDir(), "number")
	set = func(n int) {
		if err := os.WriteFile(path, fmt.Append(nil, n), 0o644); err != nil {
			t.Error(err)
		}
	}

	set(0)
	return Check{Kind: KindFile, File: &File{Path: path}, Timing: Timing{Delay: 10 * time.Second, Retry: 1, RetryDelay: time.Second}}, set
}

// TestRunner runs checks on a fake clock.
func TestRunner(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		reports := make(chan string, 100)
		begin := time.Now()
		r := New(func(report Report) {
			reports <- fmt.Sprintf("%v up=%v changed=%v", time.Since(begin), report.State.Up, report.Changed)
		})
		defer r.Close()

		expect := func(when string, want ...string) {
			t.Helper()

			synctest.Wait()
			var got []string
			for range len(reports) {
				got = append(got, <-reports)
			}

			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s (-want +got):\n%s", when, diff)
			}
		}

		check, set := numberFile(t)
		r.Set([]Check{check, check}, nil)
		expect("at once, and once though there are two", "0s up=true changed=false")
		set(1)
		time.Sleep(10 * time.Second)
		expect("a failure")
		time.Sleep(time.Second)
		expect("and another", "11s up=false changed=true")
		set(0)
		time.Sleep(5 * time.Second)
		r.Set([]Check{check}, map[Key]State{check.Key(): {Up: true}})
		expect("a reload starts nothing anew")
		time.Sleep(5 * time.Second)
		expect("a success, at a moment of the check's own", "20s up=true changed=true")
		r.Set(nil, nil)
		time.Sleep(time.Minute)
		expect("nothing is asked any more")
		set(1)
		r.Set([]Check{check}, map[Key]State{check.Key(): {Up: false, HasRun: true}})
		time.Sleep(time.Minute)
		expect("known and down: it stays so without a word")
		if states := r.States(); states[check.Key()].Failures != 7 {
			t.Errorf("%d failures, want 7", states[check.Key()].Failures)
		}
	})
}

// TestWarmup checks that the first probes are spread over the warmup.
func TestWarmup(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		firsts := map[time.Duration]int{}
		r := New(func(Report) { firsts[time.Since(begin)/time.Second]++ })
		defer r.Close()

		var checks []Check
		for i := range 1000 {
			checks = append(checks, Check{Kind: KindFile, File: &File{Path: fmt.Sprintf("/nonexistent/%d", i)}, Timing: Timing{Delay: time.Hour, Warmup: 10 * time.Second}})
		}

		r.Set(checks, nil)
		time.Sleep(11 * time.Second)
		synctest.Wait()

		for second := range time.Duration(10) {
			if n := firsts[second]; n < 50 || n > 200 {
				t.Errorf("second %d has %d first questions, want about 100", second, n)
			}
		}
	})
}

func TestLogAll(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		said := 0
		r := New(func(Report) { said++ })
		defer r.Close()

		check, set := numberFile(t)
		check.LogAll = true
		check.Retry = 3
		r.Set([]Check{check}, nil)
		synctest.Wait()
		set(1)
		time.Sleep(12*time.Second + time.Second/2) // 3 failures of 4
		synctest.Wait()
		if said != 4 {
			t.Errorf("told %d times, want the first answer and 3 failures", said)
		}
	})
}

// TestNote checks that a warning about a healthy server is reported once.
func TestNote(t *testing.T) {
	t.Parallel()

	state := State{Up: true, HasRun: true}
	reported := 0
	for _, answer := range []Result{{OK: true}, {OK: true, Note: "short"}, {OK: true, Note: "short"}, {}, {OK: true}, {OK: true, Note: "short"}} {
		next, report, _ := step(state, answer, &Timing{Retry: 3})
		if shouldReport(state, &report, &Timing{}) {
			reported++
		}
		state = next
	}

	if reported != 1 || state.Note != "short" {
		t.Errorf("told %d times, want once; the note is %q", reported, state.Note)
	}
}

func TestHung(t *testing.T) {
	passed, refused, timedOut := Result{OK: true}, Result{}, Result{TimedOut: true}
	for name, row := range map[string]struct {
		results []Result
		want    bool
	}{
		"back after a timeout": {[]Result{passed, timedOut, timedOut, passed, passed}, true},
		"back after a reboot":  {[]Result{passed, timedOut, refused, passed}, false},
		"one lost probe":       {[]Result{passed, timedOut, passed}, false},
		"still down":           {[]Result{passed, timedOut, timedOut, timedOut}, false},
	} {
		var s State
		for _, r := range row.results {
			s, _, _ = step(s, r, &Timing{Retry: 1})
		}

		if s.Hung != row.want {
			t.Errorf("%s: got %v", name, s.Hung)
		}
	}
}

func TestReasonHasNoControlCharacters(t *testing.T) {
	if got := reason(errors.New("421 \x1b[2J\r\n忙\u202e!")); got != "421  [2J  忙 !" {
		t.Errorf("got %q", got)
	}
}
