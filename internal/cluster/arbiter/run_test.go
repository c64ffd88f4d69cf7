package arbiter

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A scripted store yields one state to each watch, and counts commits.
type scripted struct {
	store.Store
	state   store.State
	commits int
}

func (s *scripted) Watch(ctx context.Context, prefix string) iter.Seq[store.State] {
	if prefix != root {
		return s.Store.Watch(ctx, prefix)
	}
	return slices.Values([]store.State{s.state})
}

func (s *scripted) Commit(context.Context, store.Txn) (store.State, error) {
	s.commits++
	return store.State{}, nil
}

func TestArbiterVotesOnlyWhatItCanRemember(t *testing.T) {
	type result struct {
		Voted  bool
		Logged int
	}

	const empty = `{"version":1,"groups":{}}`
	for _, row := range []struct {
		name, file, subfolder string
		away                  error
		want                  result
	}{
		{"all is well", empty, "", nil, result{Voted: true}},
		{"the store is away", empty, "", store.ErrUnavailable, result{}},
		{"the vote can't be written", empty, "missing", nil, result{Logged: 1}},
		{"a newer file", `{"version":2,"groups":{}}`, "", nil, result{Logged: 1}},
		{"a file without groups", `{"version":1}`, "", nil, result{Logged: 1}},
		{"a damaged vote", `{"version":1,"groups":{"g":1}}`, "", nil, result{Logged: 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			d1 := clustertest.New(t).Director()
			g := NewGroup(d1, "secret")
			motion := store.Value{Key: g.prefix + motionKey, Data: g.sign(Motion{first, Alone})}

			on := &scripted{Store: d1.Store(), state: store.State{Values: []store.Value{motion}, Err: row.away}}
			session, err := cluster.OpenOn(d1.Folder(), on)
			if err = errors.Join(err, os.WriteFile(filepath.Join(d1.Folder(), votesFile), []byte(row.file), 0o600)); err != nil {
				t.Fatal(err)
			}
			defer session.Close()

			ctx, cancel := context.WithTimeout(t.Context(), 3*retryPause)
			defer cancel()

			var log strings.Builder
			Run(ctx, session, filepath.Join(d1.Folder(), row.subfolder), slog.New(slog.NewTextHandler(&log, nil)))
			if got := (result{on.commits > 0, strings.Count(log.String(), "\n")}); got != row.want {
				t.Errorf("%s: got %+v, want %+v", row.name, got, row.want)
			}
		})
	}
}
