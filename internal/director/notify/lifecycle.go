package notify

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/script"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// killTime is how long ending a script may take after its timeout.
const killTime = 5 * time.Second

// A Lifecycle runs startup_script and shutdown_script. As the first vital part, it does so before
// any other part starts, and after the last vital one has stopped. As in keepalived, a script that
// fails stops nothing.
type Lifecycle struct {
	Log    *slog.Logger
	Abort  <-chan struct{}     // closed when the director is told to stop, which ends the startup script
	Extend func(time.Duration) // asks the supervisor to wait this long for the start or the stop

	global atomic.Pointer[config.Global]
	failed atomic.Pointer[daemon.PartStatus] // the startup script, until the next reload
}

// Set runs the startup script of the first configuration, and waits for it.
func (l *Lifecycle) Set(c *config.Config) {
	if l.global.Swap(&c.Global) != nil {
		l.failed.Store(nil)
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	go func() {
		select {
		case <-l.Abort:
			cancel()
		case <-ctx.Done():
		}
	}()

	if why := l.run(ctx, "startup_script", c.Global.Process.Startup, &c.Global); why != "" {
		l.failed.Store(&daemon.PartStatus{
			Name:  "startup_script",
			State: "failed",
			Error: why + "; a reload clears this",
			Since: time.Now(),
		})
	}
}

// Run waits until ctx ends, and then runs the shutdown script of the latest configuration.
func (l *Lifecycle) Run(ctx context.Context) error {
	<-ctx.Done()
	g := l.global.Load()
	l.run(context.WithoutCancel(ctx), "shutdown_script", g.Process.Shutdown, g)
	return nil
}

// Status returns a section that shows a failed startup script, or nil.
func (l *Lifecycle) Status() any {
	failed := l.failed.Load()
	if failed == nil {
		return nil
	}
	return status.Section(func(s *status.Snapshot) { s.Parts = append(s.Parts, *failed) })
}

// run runs a script, if there is one, and returns why it has failed, or "".
func (l *Lifecycle) run(ctx context.Context, keyword string, t config.TimedScript, g *config.Global) string {
	if t.Script == nil {
		return ""
	}

	c := command(t.Script, g)
	c.Timeout = t.Timeout()
	l.Extend(c.Timeout + killTime)

	exit, err := script.Run(ctx, c)
	logExit(l.Log.With("keyword", keyword), charset.Readable(redact.Command(c.Args)), exit, err)

	switch {
	case err != nil:
		return charset.Readable(err.Error())
	case exit.TimedOut || exit.Signal != "" || exit.Status != 0:
		return exit.String()
	}

	return ""
}
