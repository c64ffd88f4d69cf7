package filesync

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// diff makes this server and the given peers reread all files of the tree. It returns how each peer's files differ from
// ours.
func (t *tree) diff(ctx context.Context, links []*link, meter *progress.Meter) ([]Outcome, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	outcomes := make([]Outcome, len(links))
	theirs := make([]map[string]replica.Offer, len(links))
	var reading sync.WaitGroup
	for i, l := range links {
		reading.Go(func() {
			c, err := l.dialNow(ctx)
			if err == nil {
				defer c.Close()
				theirs[i], err = c.list(opOnDisk)
			}
			outcomes[i] = l.outcome(err)
		})
	}

	if err := t.replica.Reread(ctx, meter); err != nil {
		return nil, err
	}

	meter.Begin("waiting for the other servers", 0, "")
	reading.Wait()

	ours, err := t.replica.OnDisk()
	for i := range outcomes {
		if outcomes[i].Error == "" {
			outcomes[i].Differences = differences(ours, theirs[i])
		}
	}

	return outcomes, err
}

// differences compares our listing of a tree with a peer's, and returns the paths that differ,
// sorted. It deletes entries from the peer's map (theirs).
func differences(ours []replica.Offer, theirs map[string]replica.Offer) (all []replica.Difference) {
	for _, o := range ours {
		what := replica.Differ(o.Entry, theirs[o.Path].Entry)
		if what != "" || o.Link != theirs[o.Path].Link {
			all = append(all, replica.Difference{Path: disk.Text(o.Path), What: cmp.Or(what, "links")})
		}
		delete(theirs, o.Path)
	}

	for name, o := range theirs {
		all = append(all, replica.Difference{Path: disk.Text(name), What: replica.Differ(disk.Entry{}, o.Entry)})
	}

	slices.SortFunc(all, func(a, b replica.Difference) int { return cmp.Compare(a.Path, b.Path) })
	return all
}
