// Package privsep implements privilege separation: the process that parses the network's input has no root.
//
// A process starts this program again as a child, and calls it over a socket pair. The director keeps root and starts
// workers, which drop it. The proxy starts a helper that keeps root, and drops its own.
package privsep

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/priority"
)

// exitTimeout is how long a child may take to end. A helper first stops its scripts.
const exitTimeout = 5 * time.Second

// A Process is a running child. Any goroutine may use it.
type Process struct {
	name    string
	cmd     *exec.Cmd
	channel *channel
	alive   context.Context // its cause says why the child has ended
	end     context.CancelCauseFunc
	exited  chan struct{}

	mu      sync.Mutex // protects what follows
	lastID  uint64
	pending map[uint64]chan reply
}

type reply struct {
	message
	fds []int
}

// start starts a child, and waits until it has accepted its settings.
func start(ctx context.Context, name string, settings any, adjust func(*exec.Cmd)) (*Process, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}

	ends := filesOf(pair[:], name)

	// This path leads to our own version, also after an upgrade has replaced the file.
	cmd := &exec.Cmd{Path: "/proc/self/exe", Stderr: os.Stderr}
	adjust(cmd)

	channelFD := firstExtra + len(cmd.ExtraFiles)
	cmd.ExtraFiles = append(cmd.ExtraFiles, ends[1])
	cmd.Args = []string{name, childFlag, strconv.Itoa(channelFD)}

	p := &Process{name: name, cmd: cmd, exited: make(chan struct{}), pending: map[uint64]chan reply{}}
	p.channel, err = newChannel(ends[0])
	if err == nil {
		if err = priority.Start(cmd.Start); err != nil {
			p.channel.Close()
		}
	}

	ends[1].Close()
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}

	p.alive, p.end = context.WithCancelCause(context.Background())
	go p.receive()

	if _, err := p.call(ctx, "start", settings, nil); err != nil {
		p.Close()
		return nil, err
	}

	return p, nil
}

// receive passes each reply to its call, until the channel breaks.
func (p *Process) receive() {
	for {
		m, fds, err := p.channel.receive(1) // a worker must not use up our descriptors
		if err != nil {
			break
		}

		p.mu.Lock()
		select {
		case p.pending[m.ID] <- reply{m, fds}:
		default: // the caller has left
			closeAll(filesOf(fds, ""))
		}
		p.mu.Unlock()
	}

	p.channel.Close()
	defer time.AfterFunc(exitTimeout, p.kill).Stop()

	_ = p.cmd.Wait() // the state says it
	p.end(fmt.Errorf("process %s has ended (%v)", p.name, p.cmd.ProcessState))
	close(p.exited)
}

// kill gives up on a child that hangs.
func (p *Process) kill() {
	p.end(fmt.Errorf("process %s does not answer", p.name))
	p.channel.Close()
	_ = p.cmd.Process.Kill() // without CAP_KILL, it ends when it next reads the channel
}

func (p *Process) call(ctx context.Context, method string, in any, files []*os.File) (r reply, err error) {
	body, err := encodeBody(in)
	if err != nil {
		return r, err
	}

	replies := make(chan reply, 1)

	p.mu.Lock()
	p.lastID++
	id := p.lastID
	p.pending[id] = replies
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()

		delete(p.pending, id)
		if len(replies) > 0 {
			closeAll(filesOf((<-replies).fds, ""))
		}
	}()

	p.channel.send(message{ID: id, Method: method, Body: body}, files)

	select {
	case r = <-replies:
		if r.Err != nil {
			return r, r.Err
		}
		return r, nil
	case <-p.Done():
		return r, p.Err()
	case <-ctx.Done():
		p.channel.send(message{ID: id}, nil)
		return r, fmt.Errorf("wait for %s: %w", p.name, ctx.Err())
	}
}

// PID returns the child's process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed when the child has ended, or hangs.
func (p *Process) Done() <-chan struct{} { return p.alive.Done() }

// Err returns why Done is closed, or nil.
func (p *Process) Err() error { return context.Cause(p.alive) }

// Close ends the child, and waits for it.
func (p *Process) Close() {
	p.channel.Close()
	select {
	case <-p.exited:
	case <-time.After(exitTimeout):
	}
}
