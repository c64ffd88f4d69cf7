package main

import (
	"fmt"
	"io"
	"strconv"
	"time"
)

// With CI's table and its list of what it left out, these keep the report within 100 lines.
const (
	detailLines = 44
	maxDetails  = 6  // failures that share those lines
	lastLines   = 10 // of the failure that CI ends with
)

// report prints the details of failures, and then the table. It returns an error unless all slices passed.
func (r *runner) report(results []result) error {
	r.printDetails(results)
	const row = "%-22s %10s %7s  %s\n"
	fmt.Fprintf(r.out, row, "slice", "seed", "time", "result")

	var total result
	var bad int
	for _, res := range results {
		seed := "-"
		took := "-"
		text := string(res.Outcome)

		if res.Seed != 0 {
			seed = strconv.FormatUint(res.Seed, 10)
		}

		if res.Outcome != notRun {
			took = minutes(res.Took)
			if res.Commit != r.commit {
				text += " at " + res.Commit
			}
		}

		fmt.Fprintf(r.out, row, res.Name, seed, took, text)
		total.Took += res.Took
		total.add(&tally{passed: res.Passed, skipped: res.skipped, failures: res.failures})

		if res.Outcome != passed && (res.Outcome != incomplete || !r.allowSkips) {
			bad++
		}
	}

	fmt.Fprintf(r.out, "%-22s %18s\n", "total", minutes(total.Took))
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", total.Passed, len(total.failures), len(total.skipped))

	if bad > 0 {
		return fmt.Errorf("%d of %d slices did not pass; the logs are in %s", bad, len(results), r.folder)
	}

	return nil
}

func (r *runner) printDetails(results []result) {
	var all []failure
	for _, res := range results {
		for _, f := range res.failures {
			f.name = res.Name + " failed: " + f.name
			all = append(all, f)
		}

		if len(res.skipped) > 0 {
			all = append(all, failure{name: res.Name + " did not run these tests:", lines: res.skipped})
		}
	}

	shown := all[:min(len(all), maxDetails)]
	for _, f := range all[len(shown):] { // first, so that they can't push the details out of sight
		fmt.Fprintln(r.out, "--", f.name)
	}

	for _, f := range shown {
		f.print(r.out, detailLines/len(shown)-2)
		fmt.Fprintln(r.out)
	}
}

// repeatFirstFailure prints it in brief, for a reader who gets only the end of the output.
func (r *runner) repeatFirstFailure(results []result) {
	for _, res := range results {
		if len(res.failures) == 0 {
			continue
		}

		first := res.failures[0]
		first.name = res.Name + " failed: " + first.name
		first.print(r.out, lastLines)
		return
	}
}

// print writes the name, and at most n lines.
func (f failure) print(w io.Writer, n int) {
	fmt.Fprintln(w, "--", f.name)
	for _, line := range f.excerpt(n) {
		fmt.Fprintf(w, "%.500s\n", line)
	}
}

// excerpt returns at most n lines: from just before the cause, or else the last ones.
func (f failure) excerpt(n int) []string {
	first := len(f.lines) - n
	if f.cause >= 0 {
		first = min(first, f.cause-n/6)
	}
	first = max(first, 0)
	return f.lines[first:min(first+n, len(f.lines))]
}

func list(w io.Writer, all []slice, measured times, withCommands bool) {
	inCI := map[tier]string{required: "always", rotating: "if touched, or in turn", soakOnly: "never"}
	const row = "%-22s %8s %8s  %s\n"
	fmt.Fprintf(w, row, "slice", "measured", "timeout", "in CI")

	var total time.Duration
	var unmeasured int
	for _, s := range all {
		took, ok := measured.of(s)
		total += took
		if !ok {
			unmeasured++
		}

		fmt.Fprintf(w, row, s.name, measured.text(s), minutes(s.timeout), inCI[s.tier])
		for i := 0; withCommands && i < len(s.commands); i++ {
			fmt.Fprintln(w, "   ", s.commands[i])
		}
	}

	fmt.Fprintf(w, "%-22s %8s", "total", minutes(total))
	if unmeasured > 0 {
		fmt.Fprintf(w, ", and %d not measured", unmeasured)
	}
	fmt.Fprintln(w)
}

// printNames prints a heading and names in 80 columns, unless there are none.
func printNames(w io.Writer, heading string, names []string) {
	if len(names) == 0 {
		return
	}

	line := heading
	for _, name := range names {
		if len(line)+1+len(name) > 80 {
			fmt.Fprintln(w, line)
			line = " "
		}
		line += " " + name
	}

	fmt.Fprintln(w, line)
}

// minutes formats a duration as 12:05.
func minutes(d time.Duration) string {
	seconds := int(d.Round(time.Second).Seconds())
	return fmt.Sprintf("%d:%02d", seconds/60, seconds%60)
}
