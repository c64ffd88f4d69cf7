package catalog

import (
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
)

// stored returns a repository with the backups of a history. Each has the files data and notes.
func stored(t *testing.T, c *Catalog) *archive.Repository {
	place, err := store.Open(t.Context(), store.Config{Path: t.TempDir()})
	must.NoError(t, err)

	r := &archive.Repository{Store: place}
	for _, b := range c.Backups {
		b.Files = &Files{Archive: archive.File{Name: b.ID + "/data"}, Notes: archive.File{Name: b.ID + "/notes"}}
		for _, f := range b.Stored() {
			must.NoError(t, r.Put(t.Context(), f.Name, strings.NewReader("")))
		}
		must.NoError(t, b.Commit(t.Context(), r))
	}

	return r
}

// Each row changes a file of the second of three backups, which is the base of the third.
func TestOnlyASoundBackupExpiresAnother(t *testing.T) {
	for _, row := range []struct {
		name, file string
		content    any // text, a record, or nil to delete the file
		want       string
	}{
		{"verified", CheckName, Check{}, "expired valid valid"},
		{"a damaged check", CheckName, "x", "expired valid valid"},
		{"a wrong hash", CheckName, Check{Damage: "x"}, "valid broken broken"},
		{"a restore that differs", CheckName, Check{Mismatch: "x"}, "valid broken broken"},
		{"a restore that fails", CheckName, Check{Failed: true}, "valid valid valid"},
		{"lost data", "data", nil, "valid broken broken"},
		{"a wrong size", "data", "x", "valid broken broken"},
		{"a damaged entry", entryName, "x", "valid broken broken"},
		{"another backup's entry", entryName, Entry{ID: "x", Kind: Full}, "valid broken broken"},
		{"no entry", entryName, nil, "valid broken"},
	} {
		h := history("F0 F1 i2")
		r := stored(t, h)
		name := h.Backups[1].ID + "/" + row.file
		switch content := row.content.(type) {
		case nil:
			must.NoError(t, r.Remove(t.Context(), name))
		case string:
			must.NoError(t, r.Put(t.Context(), name, strings.NewReader(content)))
		default:
			must.NoError(t, r.PutRecord(t.Context(), name, content))
		}

		c, err := Load(t.Context(), r)
		must.NoError(t, err)

		var states []string
		for _, b := range c.Backups {
			state := "valid"
			if c.Keep(Retention{Full: 1})[b] == "" {
				state = "expired"
			} else if !b.Valid() {
				state = "broken"
			}

			states = append(states, state)
		}

		if got := strings.Join(states, " "); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

// A failing store removes one file, and reports an error.
type failing struct{ store.Store }

func (f failing) Remove(ctx context.Context, name string) error {
	return errors.Join(f.Store.Remove(ctx, name), io.ErrClosedPipe)
}

func TestInterruptedRemovalLeavesNoBackup(t *testing.T) {
	h := history("F0")
	r := stored(t, h)
	id := h.Backups[0].ID
	if err := RemoveFolder(t.Context(), &archive.Repository{Store: failing{r.Store}}, id); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want the store's error", err)
	}

	c, err := Load(t.Context(), r)
	must.NoError(t, err)
	if diff := cmp.Diff(&Catalog{Backups: []*Backup{}, Unfinished: []string{id}}, c); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestFind(t *testing.T) {
	c := history("F0 F1 F-9000") // the last ID follows the others all the same
	for prefix, want := range map[string]*Backup{"20270115": c.Backups[0], "20270116-080001": c.Backups[2], "20270116": nil, "1999": nil} {
		if got, err := c.Find(prefix); got != want || (err == nil) != (want != nil) {
			t.Errorf("%s: got %v, %v; want %v", prefix, got, err, want)
		}
	}
}

func TestPositionsSkipBackupsOfFiles(t *testing.T) {
	at := binlog.Position{Log: "a"}
	if diff := cmp.Diff([]binlog.Position{at}, Positions([]*Backup{{}, {Entry: Entry{Database: &Database{Position: at}}}})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// An early store lists the files as they were before the backup had its notes and its entry.
type early struct{ store.Store }

func (e early) List(ctx context.Context, folder string) ([]store.File, error) {
	files, err := e.Store.List(ctx, folder)
	return slices.DeleteFunc(files, func(f store.File) bool { return path.Base(f.Name) != "data" }), err
}

func TestBackupThatEndsDuringLoadIsNotBroken(t *testing.T) {
	h := history("F0")
	c, err := Load(t.Context(), &archive.Repository{Store: early{stored(t, h).Store}})
	must.NoError(t, err)
	if diff := cmp.Diff(&Catalog{Backups: []*Backup{}, Unfinished: []string{h.Backups[0].ID}}, c); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
