package daemon

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

// listenInterval is how often a MetricsPort tries again to listen.
const listenInterval = time.Second

// A MetricsPort serves metrics on a TCP port, and waits for the port if another program has it.
type MetricsPort struct{ failure atomic.Pointer[Failure] }

// Serve serves handler at address until ctx ends. It calls failed once for each new error.
func (p *MetricsPort) Serve(ctx context.Context, address string, handler http.Handler, log *slog.Logger, failed func(reason string)) {
	defer p.failure.Store(nil)

	for {
		l, err := net.Listen("tcp", address)
		if err == nil {
			if p.failure.Swap(nil) != nil {
				log.Info("Metrics are served again", "address", address)
			}
			err = control.Serve(ctx, l, handler)
		}

		if ctx.Err() != nil || err == nil {
			return
		}

		reason := "can't serve metrics: " + err.Error() + "; free the port, or choose another"
		if last := p.failure.Load(); last == nil || last.Reason != reason {
			p.failure.Store(&Failure{Reason: reason, Since: time.Now()})
			failed(reason)
		}

		select {
		case <-time.After(listenInterval):
		case <-ctx.Done():
			return
		}
	}
}

// Failure returns why the port is not served, or nil.
func (p *MetricsPort) Failure() *Failure { return p.failure.Load() }
