package loadcmd

import (
	"bytes"
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/site"
)

// A surplusLog replaces the standard log during a test. net/http has no other way to say that bytes
// followed an answer on a reused connection, and would print them for each request.
type surplusLog struct{ seen atomic.Bool }

func (l *surplusLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("Unsolicited response")) {
		l.seen.Store(true)
	}
	return len(line), nil
}

// measureQuietly runs a test, and turns net/http's log into one note.
func measureQuietly(ctx context.Context, w *site.Watcher, o load.Options) (*site.Measurement, error) {
	var surplus surplusLog
	slog.SetDefault(slog.New(slog.NewTextHandler(&surplus, nil))) // package log writes there too

	m, err := w.Measure(ctx, o)
	if err == nil && surplus.seen.Load() {
		m.Notes = append(m.Notes,
			"Some answers were longer than their Content-Length, so their connections could not be reused.")
	}

	return m, err
}
