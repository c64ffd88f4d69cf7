package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// String describes the trial in a few lines.
func (t Trial) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d, client_check %v: %v\n", t.Seed, t.Site.Checked, t.Site)

	for _, c := range t.Changes {
		fmt.Fprintf(&b, "  change:  %v\n", c)
	}

	failures := map[string]int{}
	for _, r := range t.Requests {
		if r.Failure != "" {
			failures[r.Failure]++
		}
	}

	failed, all := t.count(0, window)
	late, allLate := t.count(settled, window)
	fmt.Fprintf(&b, "  clients: %s: %d of %d failed, %d of %d after %v %s\n",
		t.Truth(), failed, all, late, allLate, settled, strings.TrimPrefix(fmt.Sprint(failures), "map"))

	return b.String() + t.verdicts()
}

// verdicts returns a line for each code and level, with the first such problem and when such were seen.
func (t Trial) verdicts() (text string) {
	var first []Problem
	seen := map[string][]time.Duration{}
	for _, poll := range t.Polls {
		for _, p := range poll.Problems {
			if seen[p.Level+p.Code] == nil {
				first = append(first, p)
			}
			seen[p.Level+p.Code] = append(seen[p.Level+p.Code], poll.At.Round(time.Second))
		}
	}

	for _, p := range first {
		times := seen[p.Level+p.Code]
		text += fmt.Sprintf("  verdict: %v to %v %s %s: %s (%s) machine=%q causes=%v\n",
			times[0], times[len(times)-1], p.Level, p.Code, p.What, p.Why, p.Machine, p.Causes)
	}

	if text == "" {
		return "  verdict: ok\n"
	}

	return text
}

// A Report adds up trials.
type Report []Trial

// score counts the trials to which a row applies, and those that met it.
func (r Report) score(row Row) (met, of int) {
	for _, t := range r {
		if ok, applies := t.Marks()[row]; applies {
			of++
			if ok {
				met++
			}
		}
	}

	return met, of
}

func (r Report) count(truth Truth) int {
	return len(slices.DeleteFunc(slices.Clone(r), func(t Trial) bool { return t.Truth() != truth }))
}

// Shortfalls returns a sentence for each row whose share is too low.
func (r Report) Shortfalls() (all []string) {
	for _, row := range rows {
		if met, of := r.score(row); 100*met < row.Percent*of {
			all = append(all, fmt.Sprintf("%s: %d of %d, want %d%%", row.Text, met, of, row.Percent))
		}
	}
	return all
}

// String returns two tables: by block, and by row.
func (r Report) String() string {
	byBlock := map[string]Report{}
	for _, t := range r {
		name := t.Changes[0].Block
		if len(t.Changes) > 1 {
			name = "two changes"
		}
		byBlock[name] = append(byBlock[name], t)
	}

	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "block\ttrials\tfailing\tserved\trecovered\tbetween")

	for _, row := range rows {
		fmt.Fprint(w, "\t", row.Name)
	}

	for _, name := range slices.Sorted(maps.Keys(byBlock)) {
		fmt.Fprint(w, "\n", name, byBlock[name].cells())
	}

	fmt.Fprint(w, "\nall", r.cells(), "\n\n")

	for _, row := range rows {
		if met, of := r.score(row); of > 0 {
			fmt.Fprintf(w, "%s\t%s\t%d of %d\t%.1f%%\twant %d%%\n",
				row.Name, row.Text, met, of, 100*float64(met)/float64(of), row.Percent)
		}
	}

	_ = w.Flush() // a Builder takes everything
	return b.String()
}

func (r Report) cells() string {
	text := fmt.Sprintf("\t%d\t%d\t%d\t%d\t%d",
		len(r), r.count(Failing), r.count(Served), r.count(Recovered), r.count(Between))
	for _, row := range rows {
		met, of := r.score(row)
		text += fmt.Sprintf("\t%d/%d", met, of)
	}

	return text
}
