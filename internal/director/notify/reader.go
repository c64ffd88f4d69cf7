package notify

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/sys/script"
)

// A reader is the running script of a FIFO, such as notify_fifo_script.
type reader struct {
	group   int           // its process group
	stopped chan struct{} // closed by stop
	failed  atomic.Bool   // it has ended by itself, with an error
}

// startReader starts a FIFO's reader script, with the FIFO's path as its last argument.
func (n *Notifier) startReader(p *pipe, f *config.FIFO) {
	c := p.command
	program := f.Script.Command[0]
	c.Args = append(slices.Clone(c.Args), f.Path)

	cmd, err := script.Start(c)
	if err != nil {
		n.log.Error("can't run the script that reads the FIFO", "script", program, "error", err)
		n.pipeFailures.record("FIFO "+f.Path, err)
		p.reader = nil
		return
	}

	r := &reader{group: cmd.Process.Pid, stopped: make(chan struct{})}
	p.reader = r
	ended := make(chan struct{})
	n.receivers.Go(func() { r.killLate(n.ctx, ended) })

	n.receivers.Go(func() {
		defer close(ended)

		err := cmd.Wait()
		select {
		case <-r.stopped:
		default:
			if err != nil { // a script that exits with 0 may have left a reader in the background
				r.failed.Store(true)
				n.log.Error("the script that reads the FIFO has ended: a reload starts it again",
					"script", program, "error", err)
				n.pipeFailures.record("FIFO "+f.Path, fmt.Errorf("%s has ended: %w", program, err))
			}
		}
	})
}

// stop asks the script and its children to end.
func (r *reader) stop() {
	close(r.stopped)
	_ = unix.Kill(-r.group, unix.SIGTERM)
}

// killLate kills a stopped script that has not ended after shutdownTimeout, or when ctx ends. The
// director waits for its scripts, so one that ignores SIGTERM would keep it from exiting.
func (r *reader) killLate(ctx context.Context, ended <-chan struct{}) {
	select {
	case <-ended:
		return
	case <-r.stopped:
	}

	select {
	case <-ended:
		return
	case <-ctx.Done():
	case <-time.After(shutdownTimeout):
	}

	_ = unix.Kill(-r.group, unix.SIGKILL)
}
