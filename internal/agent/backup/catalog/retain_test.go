package catalog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
)

const day = 24 * time.Hour

// history makes a catalog of words such as F0 i1 i2<0: a kind, a day, and the index of the base if
// it is not the one before. A word with ! is broken, one with ? partial, one with + proven. Each
// letter after ~ is a mount that it lacks.
func history(text string) *Catalog {
	c := new(Catalog)
	for i, word := range strings.Fields(text) {
		days := 0
		base := i - 1
		_, _ = fmt.Sscanf(word[1:], "%d<%d", &days, &base)

		b := &Backup{Entry: Entry{Kind: Full, Time: time.Unix(1.8e9, 0).Add(time.Duration(days) * day), Partial: strings.Contains(word, "?")}}
		_, mounts, _ := strings.Cut(word, "~")
		for _, name := range mounts {
			b.Partial = true
			b.Lacks = append(b.Lacks, Lack{Kind: NoMount, Path: archive.Text(name)})
		}

		if word[0] == 'i' {
			b.Kind = Incremental
			b.Parent = c.Backups[base].ID
		}

		if strings.Contains(word, "!") {
			b.Problem = "damaged"
		}
		if strings.Contains(word, "+") {
			b.Check.Proven = b.Time
		}

		b.ID = c.NewID(b.Kind, b.Time)
		c.add(b)
	}

	return c
}

func TestKeep(t *testing.T) {
	for _, c := range []struct {
		name, history string
		rule          Retention
		want          string
	}{
		{"by count", "F0 i1 F2 i3 F4", Retention{Full: 2}, "F2 i3 F4"},
		{"a broken one does not count", "F0 F1 F2! i3", Retention{Full: 1}, "F1 F2! i3"},
		{"a partial one does not count", "F0 F1 F2?", Retention{Full: 1}, "F1 F2?"},
		{"incomplete ones expire only each other", "F0 F1 F2~a i3~a F4~a F5~a", Retention{Full: 2}, "F0 F1 F4~a F5~a"},
		{"nor do they age a complete one", "F0 F1~a F2~a F3~a F4~a F5~a", Retention{Full: 1, For: 2 * day}, "F0 F3~a F4~a F5~a"},
		{"one that lacks more expires nothing", "F0~a F1~ab F2~ab F3~b", Retention{Full: 1}, "F0~a F3~b"},
		{"complete ones expire incomplete ones", "F0~a F1? F2", Retention{Full: 1}, "F2"},
		{"unknown lacks cover nothing", "F0~a F1? F2?", Retention{Full: 1}, "F0~a F1? F2?"},
		{"another server's chain", "F0 i1 i2<0 F3 i4<2", Retention{Full: 1}, "F0 i2<0 F3 i4<2"},
		{"the last proven one", "F0+ F1 i2+ i3 F4", Retention{Full: 1}, "F1 i2+ F4"},
		{"by time, with bases", "F0 F1 i2 i3 F4 i5 F6", Retention{Full: 1, For: 3 * day}, "F1 i2 i3 F4 i5 F6"},
		{"the clock jumps ahead", "F0 F1 F2 F3 F4 F9000", Retention{Full: 1, For: 3 * day}, "F2 F3 F4 F9000"},
		{"the clock jumps back", "F0 F1 F2 F3 F4 i-9000", Retention{Full: 1, For: 3 * day}, "F1 F2 F3 F4 i-9000"},
		{"the clock was ahead once", "F0 F1 F2 F3 F9000 F5", Retention{Full: 1, For: 3 * day}, "F1 F2 F3 F9000 F5"},
		{"the clock was behind once", "F0 F1 F2 F3 F-9000 F5", Retention{Full: 1, For: 3 * day}, "F1 F2 F3 F-9000 F5"},
		{"the clock stands still", "F0 F0 F0", Retention{Full: 1, For: day}, "F0 F0 F0"},
		{"two servers whose clocks differ", "F0 F2 F1 F3 F2 F4 F3 F5 F4 F6", Retention{Full: 1, For: 7 * day}, "F0 F2 F1 F3 F2 F4 F3 F5 F4 F6"},
		{"no rule keeps one", "F0 F1", Retention{}, "F1"},
		{"a retention in doubt", "F0 F1! F2", Retention{Full: 1, Doubtful: true}, "F0 F1! F2"},
	} {
		h := history(c.history)
		var kept []string
		for i, word := range strings.Fields(c.history) {
			if h.Keep(c.rule)[h.Backups[i]] != "" {
				kept = append(kept, word)
			}
		}

		if got := strings.Join(kept, " "); got != c.want {
			t.Errorf("%s: kept %s, want %s", c.name, got, c.want)
		}
	}
}
