package backup

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
)

func january(day int) time.Time { return time.Date(2026, 1, day, 0, 0, 0, 0, time.UTC) }
func idOf(day int) string       { return fmt.Sprintf("202601%02d-000000-full-0000", day) }

// siteToPrune returns a site that keeps one full backup. Days 1, 3 and 5 each have one, and a
// binary log. The backups of days 2 and 4 are unfinished.
func siteToPrune(t *testing.T) *Site {
	s, err := Open(t.Context(), Config{Repository: store.Config{Path: t.TempDir()}, Keep: catalog.Retention{Full: 1}}, t.TempDir())
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, s.Close()) })

	for day := 1; day <= 5; day++ {
		data := archive.File{Name: idOf(day) + "/data"}
		must.NoError(t, s.repo.Put(t.Context(), data.Name, strings.NewReader("")))
		if day%2 == 1 {
			at := binlog.Position{Log: fmt.Sprint(day), Time: january(day)}
			e := catalog.Entry{ID: idOf(day), Kind: catalog.Full, Time: at.Time, Database: &catalog.Database{Position: at, Archive: data, Notes: data}}
			must.NoError(t, e.Commit(t.Context(), s.repo))
			must.NoError(t, s.repo.PutRecord(t.Context(), "binlog/"+at.Log+"/log.json", binlog.Log{Key: at.Log, Server: 1, Until: at.Time}))
		}
	}

	return s
}

// wantFolders checks the days of the backups and logs that have a file in the repository.
func wantFolders(t *testing.T, s *Site, want string) {
	t.Helper()

	files, err := s.repo.List(t.Context(), "")
	must.NoError(t, err)

	var folders []string
	for _, f := range files {
		folders = append(folders, path.Dir(f.Name))
	}

	short := strings.NewReplacer(". ", "", "2026010", "", "-000000-full-0000", "", "binlog/", "log")
	if got := short.Replace(strings.Join(slices.Compact(folders), " ")); got != want {
		t.Errorf("the repository has %q, want %q", got, want)
	}
}

func TestPrune(t *testing.T) {
	const all = "1 2 3 4 5 log1 log3 log5"
	for _, row := range []struct {
		name string
		keep catalog.Retention
		now  time.Time
		want string
	}{
		{"an unfinished backup goes only with a newer one", catalog.Retention{Full: 1}, january(5), "4 5 log5"},
		{"nothing is due", catalog.Retention{Full: 3}, january(5), all},
		{"a retention in doubt", catalog.Retention{Doubtful: true}, january(5), all},
		{"the clock is years ahead", catalog.Retention{For: 96 * time.Hour}, january(9000), all},
		{"the clock is years behind", catalog.Retention{Full: 2}, january(-9000), "2 3 4 5 log3 log5"},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(row.now))
				s := siteToPrune(t)
				s.Keep = row.keep

				planned, err := s.Prune(t.Context(), true)
				must.NoError(t, err)
				wantFolders(t, s, all)

				done, err := s.Prune(t.Context(), false)
				must.NoError(t, err)
				wantFolders(t, s, row.want)
				if diff := cmp.Diff(planned, done); diff != "" {
					t.Errorf("(-dry run +run):\n%s", diff)
				}
			})
		})
	}
}

func TestPruneKeepsABaseThatHasLostItsEntry(t *testing.T) {
	s := siteToPrune(t)
	must.NoError(t, (&catalog.Entry{ID: idOf(6), Kind: catalog.Incremental, Parent: idOf(2)}).Commit(t.Context(), s.repo))
	_, err := s.Prune(t.Context(), false)
	must.NoError(t, err)
	wantFolders(t, s, "2 4 5 6 log5")
}

func TestPruneStopsAtANewerFormat(t *testing.T) {
	s := siteToPrune(t)
	must.NoError(t, s.repo.Put(t.Context(), idOf(4)+"/backup.json", strings.NewReader(`{"version":99}`)))
	if _, err := s.Prune(t.Context(), false); !errors.Is(err, archive.ErrNewer) {
		t.Errorf("got %v, want %v", err, archive.ErrNewer)
	}
	wantFolders(t, s, "1 2 3 4 5 log1 log3 log5")
}

func TestPruneHeedsARunningVerify(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := siteToPrune(t)
		done := make(chan error)
		lock, err := s.lock(t.Context(), verifying)
		must.NoError(t, err)

		go func() {
			_, err := s.Prune(t.Context(), false)
			done <- err
		}()

		synctest.Wait()
		must.NoError(t, s.repo.PutRecord(t.Context(), idOf(5)+"/verified.json", catalog.Check{Damage: "a wrong hash"}))
		must.NoError(t, lock.Close())
		must.NoError(t, <-done)
		wantFolders(t, s, "2 3 4 5 log3 log5")
	})
}
