package main

import (
	"cmp"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestCI(t *testing.T) {
	all := []slice{
		{name: "test", tier: check},
		{name: "released", tier: required},
		{name: "a", tier: rotating, paths: "internal/a/"},
		{name: "b", tier: rotating, commands: run("go test ./test/b/...")},
		{name: "c", tier: rotating, paths: "README.md"},
		{name: "short", tier: rotating},
		{name: "search", tier: soakOnly, paths: "README.md"},
	}
	for i := range all {
		all[i].timeout = time.Hour
	}

	for _, row := range []struct {
		name         string
		history      history
		fails, slow  string
		unmeasured   string
		aTakes       time.Duration
		ran, leftOut string
	}{
		{name: "nothing touched", ran: "test released a b short", leftOut: "c"},
		{name: "the next commit", history: history{commits: 5}, ran: "test released b c short", leftOut: "a"},
		{
			name: "the newest change first", ran: "test released c b short", leftOut: "a",
			history: history{changes: [][]string{{"README.md", "internal/ab/x.go"}, {"test/b/x.go"}, {"internal/a/x.go"}}},
		},
		{name: "a required slice fails", fails: "test", ran: "test released", leftOut: "a b c short"},
		{name: "another slice fails", fails: "a", ran: "test released a b short", leftOut: "c"},
		{name: "a required slice is never stopped", slow: "test", ran: "test released", leftOut: "a b c short"},
		{name: "the deadline stops a slice", slow: "b", ran: "test released a", leftOut: "b c short"},
		{
			name: "a short slice that hangs fails", history: history{commits: 3}, slow: "short",
			ran: "test released short a", leftOut: "b c",
		},
		{name: "a slice without a time starts", unmeasured: "c", ran: "test released a b c", leftOut: "short"},
		{name: "but not after the target", slow: "test", unmeasured: "a", ran: "test released", leftOut: "a b c short"},
		{name: "a long slice in its turn", aTakes: 25 * time.Minute, ran: "test released a", leftOut: "b c short"},
		{name: "too long for the deadline", aTakes: 33 * time.Minute, ran: "test released b c short", leftOut: "a"},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				took := map[string]time.Duration{
					"test": 10 * time.Minute, "released": 5 * time.Minute, "short": 30 * time.Second,
					"a": cmp.Or(row.aTakes, 10*time.Minute), "b": 10 * time.Minute, "c": 10 * time.Minute,
				}
				measured := times{}
				for _, s := range all {
					if s.name != row.unmeasured {
						measured[workload{s.name, s.digest()}] = took[s.name]
					}
				}
				took[row.slow] = 50 * time.Minute

				mock := func(ctx context.Context, s slice) result {
					select {
					case <-ctx.Done():
						return result{Name: s.name, Outcome: stopped}
					case <-time.After(s.timeout):
						return result{Name: s.name, Outcome: failed}
					case <-time.After(took[s.name]):
					}

					if s.name == row.fails {
						return result{Name: s.name, Outcome: failed}
					}
					return result{Name: s.name, Outcome: passed}
				}
				results, leftOut := runCI(t.Context(), all, measured, row.history, time.Now(), mock)

				var ran []slice
				for _, res := range results {
					if res.Outcome != stopped {
						ran = append(ran, slice{name: res.Name})
					}
				}
				equal(t, "ran", row.ran, names(ran))
				equal(t, "left out", row.leftOut, names(leftOut))
			})
		})
	}
}

func TestReadHistory(t *testing.T) {
	need.Programs(t, "git")

	t.Chdir(t.TempDir())
	const script = `export GIT_CONFIG_GLOBAL=/dev/null; git init -q
commit() { git add .; GIT_COMMITTER_DATE="2020-01-01T$1:00:00Z" git -c user.name=test -c user.email=test@example.org commit -qm test; }
echo 1 >old; commit 01
echo 2 >first; commit 10
mv first second; commit 12`

	must.Run(t, "sh", "-ec", script)
	h, err := readHistory()
	must.NoError(t, err)
	equal(t, "commits", 3, h.commits)
	equal(t, "changes", [][]string{{"first", "second"}, {"first"}}, h.changes)
}
