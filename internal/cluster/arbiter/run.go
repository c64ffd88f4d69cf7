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
	maxGroups    = 8 // how many groups one machine may add to the file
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

// Run votes on the motions of all databases until ctx ends. It saves its votes in folder, which must last as long as
// the machine's identity. While Run can't read or write the votes, it logs the error and does not vote.
func Run(ctx context.Context, session *cluster.Session, folder string, log *slog.Logger) {
	var lastLogged string
	for {
		err := serve(ctx, session, filepath.Join(folder, votesFile))
		unexpected := err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable)
		if unexpected && err.Error() != lastLogged {
			lastLogged = err.Error()
			log.Error("can't vote on database failovers", "error", err)
		}

		if err := sleep.For(ctx, retryPause); err != nil {
			return
		}
	}
}

// serve watches the store and votes on each motion, until ctx ends or an error occurs. path is the file of votes.
func serve(ctx context.Context, session *cluster.Session, path string) error {
	saved, err := readVotes(path)
	if err != nil {
		return err
	}

	id := session.Self().ID
	for s := range session.Store().Watch(ctx, root) {
		if s.Err != nil {
			continue
		}

		// A vote is on disk before it is published. Otherwise this machine could crash, forget the vote, and then vote
		// for the other side.
		next := saved.voteOn(session, s)
		if !maps.Equal(next.Groups, saved.Groups) {
			if err := atomicfile.Write(path, encode(next), 0o600); err != nil {
				// Leave out the random name of the temporary file, or Run would log each attempt.
				return fmt.Errorf("write %s: %w", path, cmp.Or(errors.Unwrap(err), err))
			}
			saved = next
		}

		if err := saved.publish(ctx, session, s, id); err != nil {
			return err
		}
	}

	return nil
}

// publish writes each vote to the store, unless the snapshot s already has the vote. id is this machine's ID.
func (v votes) publish(ctx context.Context, session *cluster.Session, s store.State, id string) error {
	for prefix, saved := range v.Groups {
		key := prefix + voteKey + id
		published, ok := readVote(session, s.Find(key), id)
		if ok && published == saved.Motion {
			continue
		}

		signed := session.Sign(key, encode(saved.Motion))
		if _, err := session.Store().Commit(ctx, store.Txn{Put: map[string][]byte{key: signed}}); err != nil {
			return err
		}
	}

	return nil
}

// voteOn returns a copy of v in which this machine has voted on each valid motion in the snapshot s.
func (v votes) voteOn(session *cluster.Session, s store.State) votes {
	next := votes{Version: votesVersion, Groups: maps.Clone(v.Groups)}

	added := map[string]int{} // the number of groups, by the machine that added them
	for _, last := range v.Groups {
		added[last.AddedBy]++
	}

	for _, value := range s.Values {
		prefix, ok := strings.CutSuffix(value.Key, motionKey)
		if !ok {
			continue
		}

		m, proposer, err := readMotion(session, value)
		if err != nil {
			continue
		}

		last, known := next.Groups[prefix]
		if !known {
			// Any secret makes a valid group, so without a limit one machine could grow the file for ever.
			if added[proposer] >= maxGroups {
				continue
			}

			last.AddedBy = proposer
			added[proposer]++
		}

		next.Groups[prefix] = vote{Motion: last.nextVote(m), AddedBy: last.AddedBy}
	}

	return next
}

// readVotes reads the file of votes. A missing file means that this machine has never voted.
func readVotes(path string) (v votes, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return votes{Version: votesVersion, Groups: map[string]vote{}}, nil
	}
	if err != nil {
		return v, err
	}

	err = json.Unmarshal(text, &v)
	if err != nil || v.Version != votesVersion || v.Groups == nil {
		return v, fmt.Errorf("%s is damaged or from a newer Drover: upgrade, or leave the cluster and join it again", path)
	}

	return v, nil
}
