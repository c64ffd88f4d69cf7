package notify

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/sys/script"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/redact"
)

const (
	// orderTimeout is how long the next script of the same object waits for a notify script. As in
	// keepalived, the script itself has no time limit.
	orderTimeout = time.Minute
	// stopOrderTimeout replaces orderTimeout when the director stops, so that notify_stop still runs.
	stopOrderTimeout = 2 * time.Second
	// maxOverdueScripts is how many scripts may run on after orderTimeout. Further ones are killed.
	maxOverdueScripts = 256
)

// command returns the command for a configured script, with the global defaults for user and security applied.
func command(s *syntax.Script, g *config.Global) script.Command {
	c := script.Command{Args: s.Command, User: s.User, Group: s.Group, Secure: g.ScriptSecurity}
	if c.User == "" {
		c.User = g.ScriptUser
		c.Group = g.ScriptGroup
	}
	return c
}

// run runs a notify script. It returns when the script ends or runInOrder stops waiting for it, so
// that the next may start.
func (n *Notifier) run(ctx context.Context, s *syntax.Script, g *config.Global) {
	name := charset.Readable(redact.Command(s.Command))
	n.runInOrder(ctx, name, func(ctx context.Context) {
		exit, err := script.Run(ctx, command(s, g))
		n.scriptFailures.record("script "+charset.Readable(s.Command[0]), startError(exit, err))
		logExit(n.log, name, exit, err)
	})
}

func logExit(log *slog.Logger, name string, exit script.Exit, err error) {
	switch {
	case errors.Is(err, script.ErrInsecure):
		log.Error("did not run a script: enable_script_security forbids it", "script", name, "error", err)
	case err != nil:
		log.Error("can't run a script", "script", name, "error", err)
	case exit.TimedOut || exit.Signal != "" || exit.Status != 0:
		log.Warn("a script has failed", "script", name, "exit", exit.String())
	default:
		log.Info("Executed ["+name+"]", "exit", exit.String())
	}
}

// startError returns why a script did not get to do its job, or nil if it did, whatever its exit status.
func startError(exit script.Exit, err error) error {
	if err == nil && exit.Flaw != "" {
		return errors.New(exit.Flaw)
	}
	return err
}

// runInOrder runs a script's job in a goroutine, and waits up to orderTimeout so that scripts keep
// their order. After that the job runs on in the background, or is killed if too many already do.
func (n *Notifier) runInOrder(ctx context.Context, name string, job func(context.Context)) {
	ctx, kill := context.WithCancel(ctx)
	done := make(chan struct{})
	n.running.Go(func() {
		defer close(done)
		defer kill()
		job(ctx)
	})

	select {
	case <-done:

	case <-n.closing:
		n.receivers.Go(func() { <-done })
		select {
		case <-done:
		case <-time.After(stopOrderTimeout):
		}

	case <-time.After(orderTimeout):
		select {
		case n.overdue <- struct{}{}:
			n.log.Warn("a script is still running after a minute: the next ones start without waiting for it",
				"script", name)
			n.running.Go(func() {
				<-done
				<-n.overdue
			})
		default:
			kill()
			<-done
		}
	}
}
