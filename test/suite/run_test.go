package main

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func outcomes(results []result) (all []outcome) {
	for _, res := range results {
		all = append(all, res.Outcome)
	}
	return all
}

// TestReport runs go test on a tree whose tests end in every way.
func TestReport(t *testing.T) {
	t.Chdir("testdata/tree")
	tests, err := findTests(".")
	must.NoError(t, err)

	var out bytes.Buffer
	r := &runner{out: &out, folder: t.TempDir(), tests: tests}
	results, err := r.runAll(t.Context(), []slice{
		{name: "red", timeout: time.Hour, commands: run("go test -skip=Skips ./...")},
		{name: "skips", timeout: time.Hour, commands: run("go test -run=Skips ./sample")},
		{name: "silent", timeout: time.Hour, commands: run("go test -run=Good ./sample -none")},
		{name: "green", timeout: time.Hour, commands: run("go test -run=Good ./sample")},
	}, false)
	must.NoError(t, err)
	equal(t, "outcomes", []outcome{failed, incomplete, incomplete, passed}, outcomes(results))

	out.Reset()
	if r.report(results) == nil || strings.Count(out.String(), "\n") > detailLines+10 {
		t.Errorf("want an error and a short report:\n%s", &out)
	}

	for _, want := range []string{
		"red failed: sample TestFails/row\n", "the cause", "panic: in a goroutine", "undefined: missing",
		"skips did not run these tests:\nsample TestSkips/row\n\n", "silent did not run these tests:\nsample TestGood\n\n",
		"\n3 passed, 4 failed, 2 skipped\n",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &out)
		}
	}

	out.Reset()
	r.repeatFirstFailure(results)
	if !strings.HasPrefix(out.String(), "-- red failed: ") || strings.Count(out.String(), "\n") > lastLines+1 {
		t.Errorf("want the first failure in brief:\n%s", &out)
	}

	equal(t, "skips pass", false, r.report(results[1:]) == nil)
	r.allowSkips = true
	equal(t, "allowed skips pass", true, r.report(results[1:]) == nil)
	equal(t, "failures pass", false, r.report(results) == nil)
}

func TestExcerptShowsTheFirstError(t *testing.T) {
	f := failure{cause: -1}
	for _, text := range strings.Fields("1 2 3 error 5 6 error 8 9 10") {
		f.add(event{Output: text + "\n", OutputType: text})
	}
	equal(t, "excerpt", strings.Fields("3 error 5 6 error 8"), f.excerpt(6))
}

func TestResume(t *testing.T) {
	t.Chdir(t.TempDir())
	all := []slice{
		{name: "first", timeout: time.Hour, commands: run("rmdir later")},
		{name: "second", timeout: time.Hour, commands: run("mkdir $SEED+10")},
	}

	var out bytes.Buffer
	r := &runner{out: &out, folder: "results", seed: 7, commit: "old"}
	results, err := r.runAll(t.Context(), all, true)
	must.NoError(t, err)
	equal(t, "at first", []outcome{failed, passed}, outcomes(results))

	must.NoError(t, os.Rename("17", "later"))
	r.seed = 8
	r.commit = "new"
	results, err = r.runAll(t.Context(), all, true)
	must.NoError(t, err)
	results[0].Took = time.Second
	results[1].Took = 725 * time.Second
	out.Reset()
	must.NoError(t, r.report(results))

	equal(t, "table", `slice                        seed    time  result
first                           -    0:01  ok
second                          7   12:05  ok at old
total                               12:06
0 passed, 0 failed, 0 skipped
`, out.String())

	interrupted, cancel := context.WithCancel(t.Context())
	cancel()

	for _, resume := range []bool{false, true} { // a new soak forgets the last one
		results, err = r.runAll(interrupted, all, resume)
		must.NoError(t, err)
		equal(t, "interrupted", []outcome{notRun, notRun}, outcomes(results))
		equal(t, "passes", false, r.report(results) == nil)
	}
}

func TestHangingCommand(t *testing.T) {
	r := &runner{out: &bytes.Buffer{}, folder: t.TempDir()}
	s := slice{name: "hangs", timeout: 50 * time.Millisecond, commands: run("sleep 600")}
	equal(t, "after its timeout", failed, r.run(t.Context(), s).Outcome)

	s.timeout = time.Hour
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	equal(t, "at CI's deadline", stopped, r.run(ctx, s).Outcome)
}
