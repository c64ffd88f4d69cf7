package store

import (
	"context"
	"fmt"
	"io/fs"
	"net/url"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/net/remote"
)

// A session runs SFTP through the system's ssh program, so ~/.ssh/config applies, including its jump hosts. The remote
// machine needs no shell and no Drover.
type session struct {
	config  Config
	retrier retrier

	mu         sync.Mutex // protects what follows
	connection *connection
	closed     bool
}

func openSSH(ctx context.Context, c Config, t timeouts) (Store, error) {
	if c.dialer == nil {
		c.dialer = new(remote.Dialer)
	}

	s := &session{config: c, retrier: retrier{timeouts: t}}
	if _, err := s.connect(ctx); err != nil {
		return nil, fmt.Errorf("connect to %s: %w", c, err)
	}

	s.retrier.working.Store(true)
	return &tree{config: c, disks: s}, nil
}

// PacedBy returns a copy of c whose SSH logins go through d. Stores that share d share the pause after a refused login,
// so that together they don't get this machine barred. PacedBy ends a pause that is under way.
func (c Config) PacedBy(d *remote.Dialer) Config {
	c.dialer = d
	d.Retry(c.server())
	return c
}

// server identifies the SSH server to a remote.Dialer.
func (c Config) server() remote.Address { return remote.Address{User: c.User, Host: c.Host} }

// sshArguments returns the arguments for ssh. With them, ssh never prompts, never trusts a new host key, and gives up
// on a silent machine after half a minute.
func (c Config) sshArguments() []string {
	args := []string{
		"-oBatchMode=yes", "-oStrictHostKeyChecking=yes", "-oConnectTimeout=30", "-oServerAliveInterval=5",
		"-oServerAliveCountMax=5", "-oClearAllForwardings=yes", "-oControlPath=none", "-oRemoteCommand=none",
		"-oLogLevel=ERROR", "-axT",
	}

	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "%", "%%").Replace // as ssh_config(5) reads a path
	if c.Key != "" {
		args = append(args, "-oIdentitiesOnly=yes", `-oIdentityFile="`+quote(c.Key)+`"`)
	}
	if c.KnownHosts != "" {
		args = append(args, `-oUserKnownHostsFile="`+quote(c.KnownHosts)+`"`)
	}
	if c.User != "" {
		args = append(args, "-l", c.User)
	}

	u := url.URL{Host: c.Host}
	if u.Port() != "" {
		args = append(args, "-p", u.Port())
	}

	return append(args, "-s", "--", u.Hostname(), "sftp")
}

func (s *session) disk(ctx context.Context) disk { return distant{ctx, s} }

// connect returns the session's SSH connection. It dials a new one if there is none yet, or if the last one has ended.
func (s *session) connect(ctx context.Context) (_ *connection, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.closed {
		return nil, fs.ErrClosed
	}
	if s.connection != nil && !s.connection.ended.Load() {
		return s.connection, nil
	}

	s.connection = nil
	err = s.config.dialer.Do(ctx, s.config.server(), func() (err error) {
		s.connection, err = dial(ctx, s.config, s.retrier.timeouts)
		return err
	})

	return s.connection, err
}

// call connects if needed and runs requests once, without a retry.
func (s *session) call(ctx context.Context, requests func(*connection) error) error {
	c, err := s.connect(ctx)
	if err != nil {
		return err
	}
	return c.call(requests)
}

func (s *session) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.connection != nil {
		s.connection.hangUp()
	}

	s.closed = true
	return nil
}
