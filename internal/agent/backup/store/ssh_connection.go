package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pkg/sftp"

	"github.com/drover-lvs/drover/internal/net/remote"
)

// A connection is one ssh process. Its keepalives detect a dead machine, but not an SFTP server that hangs on its disk,
// so each call also has a stall timeout.
type connection struct {
	*sftp.Client
	timeouts
	hangUp func() // safe to call twice

	ended    atomic.Bool
	stalled  atomic.Bool
	received atomic.Int64 // bytes
	flushing atomic.Int32 // calls of fsync, during which the server answers nothing else
}

func dial(ctx context.Context, config Config, t timeouts) (*connection, error) {
	var complaint bytes.Buffer
	cmd := exec.Command("ssh", config.sshArguments()...) // it ends with its input, also when this process is killed
	cmd.Stderr = &complaint
	cmd.WaitDelay = time.Second

	to, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}

	from, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}

	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("%w: install openssh-client", err)
	}

	c := &connection{timeouts: t}
	c.hangUp = sync.OnceFunc(func() {
		c.ended.Store(true)
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})

	ctx, cancel := context.WithTimeoutCause(ctx, loginTimeout, errStalled(loginTimeout))
	defer cancel()
	defer context.AfterFunc(ctx, c.hangUp)()

	replies := remote.SkipShellOutput(from, versionPacket)
	if c.Client, err = sftp.NewClientPipe(countingReader{replies, &c.received}, to, sftp.UseConcurrentWrites(true)); err != nil {
		c.hangUp()
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		return nil, config.refusal(complaint.String(), err)
	}

	go func() {
		_ = c.Wait() // the calls that were under way have the error
		c.hangUp()
	}()

	return c, nil
}

// versionPacket returns the index of an SFTP server's first packet in output, or -1. The packet has a length of four
// bytes, the type SSH_FXP_VERSION, and the version 3 (draft-ietf-secsh-filexfer-02, Section 4).
func versionPacket(output []byte) int {
	return max(bytes.Index(output, []byte("\x02\x00\x00\x00\x03"))-4, -1)
}

// loginTimeout leaves ssh the time to report its own ConnectTimeout.
const loginTimeout = time.Minute

// call runs a function that makes SFTP requests, and closes the connection if the server stalls. It
// returns a failure of the connection as a temporaryError.
func (c *connection) call(requests func(*connection) error) error {
	done := make(chan struct{})
	defer close(done)

	go c.watch(done)

	err := requests(c)
	if err == nil || err == io.EOF || isAnswer(err) {
		return err
	}

	c.hangUp()
	if c.stalled.Load() {
		return errStalled(c.stall)
	}

	return temporaryError{errors.New(err.Error())} // not wrapped: it may hold io.EOF
}

// watch hangs up if no byte arrives for too long before done is closed.
func (c *connection) watch(done <-chan struct{}) {
	ticker := time.NewTicker(c.stall / 10)
	defer ticker.Stop()

	for received, since := c.received.Load(), time.Now(); ; {
		select {
		case <-done:
			return
		case <-ticker.C:
		}

		limit := c.stall
		if c.flushing.Load() > 0 {
			limit = c.flush
		}

		if now := c.received.Load(); now != received {
			received = now
			since = time.Now()
		} else if time.Since(since) > limit {
			c.stalled.Store(true)
			c.hangUp()
			return
		}
	}
}

// isAnswer reports whether err is a response from the server, and not a failure of the connection.
func isAnswer(err error) bool {
	_, is := errors.AsType[*sftp.StatusError](err)
	return is || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, errLostData)
}

// isUnsupported reports whether the server does not have a request, or does not permit it.
func isUnsupported(err error) bool {
	status, is := errors.AsType[*sftp.StatusError](err)
	return is && status.FxCode() == sftp.ErrSSHFxOpUnsupported || errors.Is(err, fs.ErrPermission)
}

type countingReader struct {
	io.Reader
	total *atomic.Int64
}

func (r countingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.total.Add(int64(n))
	return n, err
}
