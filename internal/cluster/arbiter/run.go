package arbiter

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	votesFile    = "votes.json"
	votesVersion = 1
	mostGroups   = 8 // that one machine may add to the file
	retryPause   = 500 * time.Millisecond
)

// votes is the content of votes.json: this machine's last vote about each database.
type votes struct {
	Version int             `json:"version"`
	Groups  map[string]vote `json:"groups"` // by their prefix in the store
}

type vote struct {
	Motion
	AddedBy string `json:"added_by"` // the ID of the machine that proposed the group's first motion
}

// Run votes on the motions of all databases until ctx ends. It keeps its votes in folder, which
// must last as long as the machine's identity. While it can't read or write them, it logs that and
// does not vote.
func Run(ctx context.Context, session *cluster.Session, folder string, log *slog.Logger) {
	var logged string
	for ok := true; ok; ok = sleep.For(ctx, retryPause) == nil {
		err := serve(ctx, session, filepath.Join(folder, votesFile))
		if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) && err.Error() != logged {
			logged = err.Error()
			log.Error("can't vote on database failovers", "error", err)
		}
	}
}

func serve(ctx context.Context, session *cluster.Session, path string) error {
	cast, err := readVotes(path)
	if err != nil {
		return err
	}

	id := session.Self().ID
	for s := range session.Store().Watch(ctx, root) {
		if s.Err != nil {
			continue
		}

		if next := cast.hear(session, s); !maps.Equal(next.Groups, cast.Groups) {
			if err := atomicfile.Write(path, encode(next), 0o600); err != nil {
				// Leave out the random name of the temporary file, or Run would log each attempt.
				return fmt.Errorf("write %s: %w", path, cmp.Or(errors.Unwrap(err), err))
			}
			cast = next
		}

		for prefix, v := range cast.Groups {
			key := prefix + voteKey + id
			if shown, ok := readVote(session, s.Find(key), id); ok && shown == v.Motion {
				continue
			}

			if _, err := session.Store().Commit(ctx, store.Txn{Put: map[string][]byte{key: session.Sign(key, encode(v.Motion))}}); err != nil {
				return err
			}
		}
	}

	return nil
}

// hear returns the votes after the motions in s.
func (v votes) hear(session *cluster.Session, s store.State) votes {
	next := votes{votesVersion, maps.Clone(v.Groups)}
	added := map[string]int{}
	for _, last := range v.Groups {
		added[last.AddedBy]++
	}

	for _, value := range s.Values {
		prefix, ok := strings.CutSuffix(value.Key, motionKey)
		if !ok {
			continue
		}

		m, by, err := readMotion(session, value)
		last, known := next.Groups[prefix]
		if err != nil || !known && added[by] >= mostGroups {
			continue
		}

		if !known {
			last.AddedBy = by
			added[by]++
		}

		next.Groups[prefix] = vote{last.after(m), last.AddedBy}
	}

	return next
}

func readVotes(path string) (v votes, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return votes{votesVersion, map[string]vote{}}, nil
	}
	if err != nil {
		return v, err
	}
	if json.Unmarshal(text, &v) != nil || v.Version != votesVersion || v.Groups == nil {
		return v, fmt.Errorf("%s is damaged or from a newer Drover: upgrade, or leave the cluster and join it again", path)
	}

	return v, nil
}
