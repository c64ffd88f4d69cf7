// Package sshd runs the installed OpenSSH server for a lab or a test. The server has its own
// configuration, host key and authorized_keys file, and reads nothing from /etc/ssh or ~/.ssh.
package sshd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

const (
	program = "/usr/sbin/sshd"
	// jail is the empty folder that sshd insists on. The path is compiled in, so all servers share it, and it stays.
	jail = "/run/sshd"
)

// Options configure the sshd that Start runs.
type Options struct {
	Folder string         // for its files; a server that starts in the same folder again keeps its keys
	Listen netip.AddrPort // an address in the namespace
	Env    []string       // NAME=VALUE for sessions, such as PATH; DROVER_RUN and TMPDIR are always passed on
	SFTP   string         // options of sftp-server(8), such as "-P fsync"
	// Start starts a command in the server's network namespace: func(c *exec.Cmd) error { return l.Start("rs1", c) }.
	Start func(*exec.Cmd) error
}

// A Server is a running sshd. It lets root log in with a key, and offers SFTP.
type Server struct {
	AuthorizedKeys string // path; the file is empty at first
	HostKey        string // path of the public host key
	KnownHost      string // the server's line for a known_hosts file, with its newline
	Log            string // path

	cmd   *exec.Cmd
	ended chan struct{}
}

// Start starts a server and waits until it listens. ctx bounds only the wait: call Stop to end the server.
func Start(ctx context.Context, o Options) (*Server, error) {
	if _, err := os.Stat(program); err != nil {
		return nil, errors.New("sshd is not installed (apt-get install openssh-server)")
	}

	s := &Server{
		AuthorizedKeys: filepath.Join(o.Folder, "authorized_keys"),
		HostKey:        filepath.Join(o.Folder, "host_key.pub"),
		Log:            filepath.Join(o.Folder, "sshd.log"),
		ended:          make(chan struct{}),
	}

	config, err := s.prepare(ctx, o)
	if err != nil {
		return nil, fmt.Errorf("prepare sshd: %w", err)
	}

	s.cmd = exec.Command(program, "-D", "-f", config, "-E", s.Log)

	// As the first process of a PID namespace, sshd takes all its sessions along when it ends.
	s.cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Setsid: true}
	if err := o.Start(s.cmd); err != nil {
		return nil, fmt.Errorf("start sshd: %w", err)
	}

	go func() {
		_ = s.cmd.Wait() // the log says why
		close(s.ended)
	}()

	if err := s.await(ctx); err != nil {
		s.Stop()
		return nil, err
	}

	return s, nil
}

func (s *Server) await(ctx context.Context) error {
	for {
		if log, _ := os.ReadFile(s.Log); bytes.Contains(log, []byte("Server listening on")) {
			return nil
		}

		select {
		case <-s.ended:
			log, _ := os.ReadFile(s.Log)
			return fmt.Errorf("sshd ended: %s", bytes.TrimSpace(log))
		case <-ctx.Done():
			return fmt.Errorf("wait for sshd: %w", ctx.Err())
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// Authorize adds a line to the server's authorized_keys.
func (s *Server) Authorize(line string) error { return appendTo(s.AuthorizedKeys, line+"\n") }

// Stop kills the server and all its sessions, and waits until they are gone. It is safe to call twice.
func (s *Server) Stop() {
	_ = s.cmd.Process.Kill() // it may have ended already
	<-s.ended
}
