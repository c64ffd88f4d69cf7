package director

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A lender gives the SYN proxy a packet each second, because it can repeat a SYN or SYN-ACK only in
// a borrowed one, and an idle host may send none. Without syn_proxy, the lender sleeps.
type lender struct {
	lend    func() error // datapath.Lend
	needed  atomic.Bool
	changed chan struct{}
}

func newLender(lend func() error) *lender {
	return &lender{lend: lend, changed: make(chan struct{}, 1)}
}

func (l *lender) Set(c *config.Config) {
	l.needed.Store(slices.ContainsFunc(c.VirtualServers, func(v config.VirtualServer) bool {
		return v.Template.Flags&lvs.SynProxy != 0
	}))
	select {
	case l.changed <- struct{}{}:
	default:
	}
}

func (l *lender) Status() any { return nil }

func (l *lender) Run(ctx context.Context) error {
	for {
		var tick <-chan time.Time
		if l.needed.Load() {
			tick = sleep.Tick(time.Second)
		}

		select {
		case <-ctx.Done():
			return nil
		case <-l.changed:
		case <-tick:
			if err := l.lend(); err != nil && !errors.Is(err, fs.ErrNotExist) { // or no data path is loaded
				return err
			}
		}
	}
}
