package order

import (
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// Trees is what an order needs from file sync.
type Trees interface {
	// EndPause confirms a tree's paused deletions, or brings the files back.
	EndPause(context.Context, wire.Deletions, *progress.Meter) error
}

// checkPaused returns an error unless the tree runs and has paused deletions. In another state, the same commands would
// discard local changes or give up a missing mount.
func (m *Machine) checkPaused(name string) error {
	for i := range m.Files.Trees {
		if t := &m.Files.Trees[i]; t.Name == name && t.Paused != "" && t.Problem == "" && m.Trees != nil {
			return nil
		}
	}
	return fmt.Errorf(`no deletions are paused in %q: run "drover files status" on that machine`, name)
}
