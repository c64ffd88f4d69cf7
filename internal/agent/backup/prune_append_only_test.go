package backup

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pkg/sftp"

	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/served"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
)

// A servedStore reads, writes and removes through Serve.
type servedStore struct {
	store.Store
	c *sftp.Client
}

func (s servedStore) Get(_ context.Context, name string) (io.ReadCloser, error) {
	return s.c.Open(name)
}
func (s servedStore) Remove(_ context.Context, name string) error { return s.c.Remove(name) }

func (s servedStore) Put(_ context.Context, name string, r io.Reader) error {
	f, err := s.c.Create("new.partial")
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Close(), s.c.MkdirAll(path.Dir(name)), s.c.Rename(f.Name(), name))
}

// appendOnlySite is siteToPrune on the 20th, behind Serve. The store got all its files on the 5th.
func appendOnlySite(t *testing.T, days int) *Site {
	time.Sleep(time.Until(january(20)))
	s := siteToPrune(t)
	files, err := s.repo.List(t.Context(), "")
	must.NoError(t, err)

	for _, f := range files {
		must.NoError(t, os.Chtimes(s.Repository.Path+"/"+f.Name, january(5), january(5)))
	}

	f, err := served.Open(s.Repository.Path)
	must.NoError(t, err)
	must.NoError(t, errors.Join(f.SetDays(days), f.Close()))

	ours, theirs := net.Pipe()
	done := make(chan error)
	go func() { done <- Serve(t.Context(), s.Repository.Path, theirs) }()

	c, err := sftp.NewClientPipe(ours, ours)
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, errors.Join(c.Close(), <-done)) })

	s.repo.Store = servedStore{s.repo.Store, c}
	return s
}

func TestForgedBackupsExpireNothing(t *testing.T) {
	const all = "1 2 3 4 5 log1 log3 log5"
	forged := &catalog.Entry{ID: idOf(9), Kind: catalog.Full, Time: january(900)}
	for _, row := range []struct {
		name    string
		days    int
		keep    catalog.Retention
		records []any
		want    string
	}{
		{name: "not append-only", records: []any{forged}, want: "9 log1 log3 log5"},
		{name: "replaced before the period", days: 14, want: "4 5 log5"},
		{name: "replaced within it", days: 15, want: all},
		{name: "the server's keep_full", days: 1, keep: catalog.Retention{Full: 2}, want: "2 3 4 5 log3 log5"},
		{name: "the server's keep_for", days: 1, keep: catalog.Retention{For: 96 * time.Hour}, want: all},
		{name: "the server's doubt", days: 1, keep: catalog.Retention{Doubtful: true}, want: all},
		{name: "a forged backup", days: 1, records: []any{forged}, want: "4 5 9 log5"},
		{name: "an old base of a new backup", days: 1, records: []any{forged, &catalog.Entry{ID: idOf(6), Kind: catalog.Incremental, Parent: idOf(3)}}, want: "2 3 4 5 6 9 log3 log5"},
		{name: "a new log that claims to be old", days: 1, records: []any{binlog.Log{Key: "7", Server: 1}}, want: "4 5 log5 log7"},
		{name: "a new log inside an old one", days: 1, records: []any{binlog.Log{Key: "3/7", Server: 1}}, want: "4 5 log3/7 log3 log5"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				s := appendOnlySite(t, row.days)
				s.Keep = row.keep
				_, err := s.Prune(t.Context(), true)
				must.NoError(t, err)
				wantFolders(t, s, all)

				for _, record := range row.records {
					switch r := record.(type) {
					case *catalog.Entry:
						must.NoError(t, r.Commit(t.Context(), s.repo))
					case binlog.Log:
						must.NoError(t, s.repo.PutRecord(t.Context(), "binlog/"+r.Key+"/log.json", r))
					}
				}

				_, err = s.Prune(t.Context(), false)
				must.NoError(t, err)
				wantFolders(t, s, row.want)
			})
		})
	}
}

func TestAppendOnlyReportsItsFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := appendOnlySite(t, 1)
		fails := func(want string) {
			if _, err := s.Prune(t.Context(), false); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}

		must.NoError(t, os.MkdirAll(s.pending(idOf(4)), 0o700))
		_, err := s.tidy(t.Context()) // an interrupted backup is no fault
		must.NoError(t, err)
		must.NoError(t, os.Truncate(s.Repository.Path+"/"+served.PolicyName, 0))
		fails("on the store's machine")
		s.repo.Store = s.repo.Store.(servedStore).Store
		fails("this login can change all of it")
		wantFolders(t, s, "1 2 3 4 5 log1 log3 log5")
	})
}

func TestLogNamesNoOtherFolder(t *testing.T) {
	s := siteToPrune(t)
	must.NoError(t, s.repo.PutRecord(t.Context(), "binlog/7/log.json", binlog.Log{Key: "../" + idOf(5), Server: 1}))
	_, err := s.Prune(t.Context(), false)
	must.NoError(t, err)
	wantFolders(t, s, "4 5 log5 log7")
}
