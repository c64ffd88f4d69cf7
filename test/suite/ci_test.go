package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestCI(t *testing.T) {
	all := []slice{
		{name: "test", tier: check, seconds: 600},
		{name: "released", tier: required, seconds: 300},
		{name: "a", tier: rotating, seconds: 600, paths: "internal/a/"},
		{name: "b", tier: rotating, seconds: 600, commands: run("go test ./test/b/...")},
		{name: "c", tier: rotating, seconds: 600, paths: "README.md"},
		{name: "short", tier: rotating, seconds: 30},
		{name: "search", tier: soakOnly, seconds: 1, paths: "README.md"},
	}
	for _, row := range []struct {
		name         string
		history      history
		fails, slow  string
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
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				results, leftOut := runCI(t.Context(), all, row.history, time.Now(), func(ctx context.Context, s slice, _ time.Duration) result {
					switch s.name {
					case row.fails:
						time.Sleep(s.usual())
						return result{Name: s.name, Outcome: failed}
					case row.slow:
						s.seconds = 50 * 60
					}
					select {
					case <-ctx.Done():
						return result{Name: s.name, Outcome: stopped}
					case <-time.After(s.usual()):
						return result{Name: s.name, Outcome: passed}
					}
				})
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
