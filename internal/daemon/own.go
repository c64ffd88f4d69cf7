package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/sys/script"
)

// An own holds the settings of the block "agent" in drover.conf. They configure the agent's built-in part, which serves
// metrics and runs the notify program.
type own struct {
	Metrics string // HOST:PORT
	Notify  []string
	User    string
}

var ownKeywords = keyword.Table[own]{
	keyword.Text("metrics_address", "HOST:PORT", "serve Prometheus metrics at a loopback address", func(o *own) *string {
		return &o.Metrics
	}),
	{
		Name:   "notify",
		Values: "PROGRAM [ARGUMENT...]",
		Help:   "run a program for each event of level WARN or ERROR, with the event as JSON in its last argument",
		Read: func(o *own, l *keyword.Line) error {
			var err error
			o.Notify, err = l.Texts()
			if err == nil && !strings.HasPrefix(o.Notify[0], "/") {
				err = fmt.Errorf("%q: expected a path that begins with /", o.Notify[0])
			}
			return err
		},
	},
	keyword.Text("script_user", "USER",
		"the user that runs the notify program; default: keepalived_script, or root if that user does not exist",
		func(o *own) *string {
			return &o.User
		}),
}

func (o *own) check() error {
	if o.Metrics == "" {
		return nil
	}

	a, err := netip.ParseAddrPort(strings.Replace(o.Metrics, "localhost:", "127.0.0.1:", 1))
	if err != nil || !a.Addr().IsLoopback() {
		return fmt.Errorf("metrics_address %q: expected HOST:PORT with a loopback address, such as 127.0.0.1:9101", o.Metrics)
	}

	return nil
}

// ownKind describes the agent's built-in part, which serves metrics and runs the notify program. d may be nil if the
// caller only needs the keywords.
func ownKind(d *Daemon) Kind {
	return NewKind("agent", "serve metrics, and tell a program of yours what happens", ownKeywords,
		func() own { return own{} }, (*own).check, func(h Host) Part[own] { return &ownPart{daemon: d, host: h} })
}

type ownPart struct {
	daemon  *Daemon
	host    Host
	port    MetricsPort
	handled uint64 // the last event that was handled; only Run uses it

	mu       sync.Mutex // protects what follows
	settings own
	restart  context.CancelFunc // stops what runs with the previous settings
}

func (p *ownPart) Set(o own) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.settings = o
	if p.restart != nil {
		p.restart()
	}
}

func (p *ownPart) Status() any {
	if f := p.port.Failure(); f != nil {
		return f
	}
	return struct{}{}
}

func (p *ownPart) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		p.mu.Lock()
		settings := p.settings
		with, cancel := context.WithCancel(ctx)
		p.restart = cancel
		p.mu.Unlock()

		p.run(with, settings)
		cancel()
	}

	return nil
}

// run serves metrics and runs the notify program until ctx ends.
func (p *ownPart) run(ctx context.Context, o own) {
	if o.Metrics != "" {
		var serving sync.WaitGroup
		defer serving.Wait()

		serving.Go(func() {
			p.port.Serve(ctx, o.Metrics, http.HandlerFunc(p.daemon.serveMetrics), p.host.Log, func(reason string) {
				p.host.Emit(Event{State: "FAILED", Level: slog.LevelError, Message: reason})
			})
		})
	}

	for ctx.Err() == nil {
		p.notifyPending(ctx, o)
	}
}

// scriptTimeout is how long the notify program may run. The next event waits until the program has ended.
const scriptTimeout = time.Minute

// notifyPending waits for new events, and runs the notify program for each one of notifyLevel or higher. That includes
// events from before this part started.
func (p *ownPart) notifyPending(ctx context.Context, o own) {
	for _, e := range p.daemon.Events(ctx, p.handled, true) {
		if o.Notify != nil && e.Level >= notifyLevel {
			err := runFor(ctx, o, e)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				p.host.Log.Error("can't tell the notify program", "error", err)
			}
		}

		p.handled = e.Seq
	}
}

func runFor(ctx context.Context, o own, e Event) error {
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}

	c := script.Command{
		Args:    append(append([]string(nil), o.Notify...), string(text)),
		User:    o.User,
		Timeout: scriptTimeout,
	}

	exit, err := script.Run(ctx, c)
	if err == nil && exit.Status != 0 {
		err = errors.New(exit.String())
	}

	return err
}
