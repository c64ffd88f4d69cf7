package verdict

import (
	"fmt"
	"io"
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

	if t.Long {
		b.WriteString("  history: long\n")
	}

	for _, h := range t.Site.Habits {
		fmt.Fprintf(&b, "  habit:   %v\n", h)
	}

	for _, c := range t.Changes {
		fmt.Fprintf(&b, "  change:  %v\n", c)
	}

	failures := map[string]int{}
	for _, r := range t.Requests {
		if r.Failure != "" {
			failures[r.Failure]++
		}
	}

	share := func(from, to time.Duration) string {
		failed, all := t.count(from, to)
		return fmt.Sprint(failed, " of ", all)
	}

	fmt.Fprintf(&b, "  clients: %s: %s failed before the change, %s within %v, %s later %s\n", t.Truth(),
		share(beginning, 0), share(0, window), window, share(window, end), strings.TrimPrefix(fmt.Sprint(failures), "map"))
	b.WriteString(t.verdicts())

	if at, green := t.turnsGreen(); green {
		fmt.Fprintf(&b, "  verdict: %v ok again after a problem\n", at.Round(time.Second))
	}

	for _, m := range t.messages(beginning, end) {
		fmt.Fprintf(&b, "  message: %v from %s: %s %s: %s\n", m.At.Round(time.Second), m.Director, m.Kind, m.State, m.Message)
	}

	return b.String()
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

func (r Report) healthy() int {
	_, of := r.score(silent)
	return of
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

// String returns three tables: by block, by protocol, and by row.
func (r Report) String() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	r.writeTable(w, "block", Trial.blockName)
	r.writeTable(w, "protocol", func(t Trial) string { return string(t.Site.Protocol) })

	for _, row := range rows {
		if met, of := r.score(row); of > 0 {
			fmt.Fprintf(w, "%s\t%s\t%d of %d\t%.1f%%\twant %d%%\n",
				row.Name, row.Text, met, of, 100*float64(met)/float64(of), row.Percent)
		}
	}

	_ = w.Flush() // a Builder takes everything
	return b.String()
}

// writeTable writes a line for each group of trials, and one for all.
func (r Report) writeTable(w io.Writer, heading string, groupOf func(Trial) string) {
	groups := map[string]Report{}
	for _, t := range r {
		name := groupOf(t)
		groups[name] = append(groups[name], t)
	}

	fmt.Fprint(w, heading, "\ttrials\tfailing\tserved\trecovered\tbetween")
	for _, row := range rows {
		fmt.Fprint(w, "\t", row.Name)
	}

	for _, name := range slices.Sorted(maps.Keys(groups)) {
		fmt.Fprint(w, "\n", name, groups[name].cells())
	}

	fmt.Fprint(w, "\nall", r.cells(), "\n\n")
}

func (t Trial) blockName() string {
	switch len(t.Changes) {
	case 0:
		return "no change"
	case 1:
		return t.Changes[0].Block
	}

	return "two changes"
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
