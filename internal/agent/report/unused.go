package report

import (
	"context"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/control"
)

// nextQuestion is the longest time that we expect between two polls from a director.
const nextQuestion = 3 * time.Second

// unused returns the database servers that the directors would send no writes to, as of their last polls. It skips the
// director at the address except.
func (s DrainStatus) unused(except string) wire.Unused {
	list := wire.Unused{}
	for _, a := range s.Directors {
		if a.Address != except {
			list = append(list, a.Unused...)
		}
	}

	return list
}

func (p *part) listUnused(ctx context.Context, _ control.None) (wire.Unused, error) {
	return p.Unused(ctx)
}

// LastUnused is Unused as of the last polls. A failover can't wait for the next.
func (p *part) LastUnused() wire.Unused { return p.drain.status().unused("") }

// Unused returns the database servers that some director would send no writes to. It first waits for each
// director's next poll, so the list reflects a server that was disabled or enabled a moment ago.
func (p *part) Unused(ctx context.Context) (wire.Unused, error) {
	asked := time.Now()
	expected := func(a Asker) bool { return a.LastSeen.Before(asked) && time.Since(a.LastSeen) < nextQuestion }
	for ticks := time.Tick(20 * time.Millisecond); ; {
		if s := p.drain.status(); !slices.ContainsFunc(s.Directors, expected) {
			return s.unused(""), nil
		}

		select {
		case <-ticks:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
