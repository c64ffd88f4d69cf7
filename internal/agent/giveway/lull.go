package giveway

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	lullTimeout  = 2 * time.Second
	lullInterval = 20 * time.Millisecond
)

// AwaitLull waits for a good moment for MySQL's FLUSH TABLES WITH READ LOCK. It returns false if a long statement runs.
//
// That lock waits for each running statement. All queries of the statement's tables then wait until it ends, even if the
// lock has given up. Nothing shows whether a young statement will be long, so a moment without any statement is best.
// A busy server may have no such moment.
func (g Guard) AwaitLull(ctx context.Context) (bool, error) {
	for end := time.Now().Add(lullTimeout); ; {
		oldest, err := g(ctx, `SELECT time seconds FROM information_schema.processlist WHERE command IN ('Query', 'Execute')
			AND info IS NOT NULL AND user<>'system user' AND state<>'User lock' AND id<>CONNECTION_ID() ORDER BY time DESC LIMIT 1`)

		switch {
		case err != nil, len(oldest) > 0 && oldest[0].Int("seconds") > 1:
			return false, err
		case len(oldest) == 0, time.Now().After(end):
			return true, nil
		}

		if err := sleep.For(ctx, lullInterval); err != nil {
			return false, err
		}
	}
}
