// Package locks is the agent's part that offers the cluster's locks to programs that aren't root.
package locks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"strconv"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/lock"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// maxSocketPath is what Linux allows for the path of a Unix socket.
const maxSocketPath = 107

type settings struct {
	socket, group string
	limits        lock.Limits
}

var keywords = keyword.Table[settings]{
	keyword.Text("group", "NAME", "the group whose members may take locks, such as www-data; required", func(s *settings) *string {
		return &s.group
	}),
	keyword.Path("socket",
		"the socket at which programs ask for locks; default: "+lock.DefaultSocket, func(s *settings) *string { return &s.socket }),
	keyword.Number("max_locks", "COUNT",
		"the most locks that one user may hold or wait for; default: 256",
		1, 2000, func(s *settings) *int {
			return &s.limits.Locks
		}),
	keyword.Number("max_rate", "COUNT", "the most requests a second from one user; default: 200", 1, 10000, func(s *settings) *int {
		return &s.limits.Rate
	}),
}

// Kind describes the part. The block "locks" in drover.conf configures it.
func Kind() daemon.Kind {
	defaults := func() settings {
		return settings{socket: lock.DefaultSocket, limits: lock.Limits{Locks: 256, Rate: 200}}
	}
	check := func(s *settings) error {
		if s.group == "" {
			return errors.New("expected a group, whose members may take locks: group www-data")
		}
		if len(s.socket) > maxSocketPath {
			return fmt.Errorf("socket: expected a path of at most %d bytes", maxSocketPath)
		}

		_, err := groupID(s.group)
		return err
	}

	return daemon.NewKind("locks", "offer the cluster's locks to programs that aren't root", keywords, defaults, check,
		func(daemon.Host) daemon.Part[settings] { return &part{moved: make(chan struct{}, 1)} })
}

func groupID(name string) (int, error) {
	if id, err := strconv.ParseUint(name, 10, 31); err == nil {
		return int(id), nil
	}

	g, err := user.LookupGroup(name)
	if err != nil {
		return 0, fmt.Errorf("group %q: expected a group of this machine, or its number", name)
	}

	return strconv.Atoi(g.Gid)
}

// Status is the part's state.
type Status struct {
	Socket string `json:"socket"`
	Group  string `json:"group"`
}

type part struct {
	mu       sync.Mutex
	settings settings
	moved    chan struct{} // the socket or its group has changed
}

func (p *part) Set(s settings) {
	p.mu.Lock()
	defer p.mu.Unlock()

	socketChanged := s.socket != p.settings.socket || s.group != p.settings.group
	if p.settings.socket != "" && socketChanged && len(p.moved) == 0 {
		p.moved <- struct{}{}
	}

	p.settings = s
}

func (p *part) current() settings {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.settings
}

func (p *part) Status() any {
	s := p.current()
	return Status{s.socket, s.group}
}

// Run serves the socket. Without a cluster it fails, so the agent shows why and tries again.
func (p *part) Run(ctx context.Context) error {
	session, err := cluster.Open(cluster.Folder(os.Getenv))
	if err != nil {
		return err
	}
	defer session.Close()

	manager := lock.NewManager(session.Store(), session.Self().Name)
	defer manager.Close()

	for ctx.Err() == nil {
		current := p.current()
		l, err := listen(current)
		if err != nil {
			return err
		}

		serving, stop := context.WithCancel(ctx)
		result := make(chan error, 1)
		go func() { result <- lock.Serve(serving, l, manager, func() lock.Limits { return p.current().limits }) }()

		select {
		case err := <-result:
			stop()
			return err
		case <-session.Done():
			err = cluster.ErrNotMember
		case <-p.moved:
		case <-deleted(serving, current.socket):
		}

		stop()
		if err := cmp.Or(err, <-result); err != nil {
			return err
		}
	}

	return nil
}

// deleted returns a channel that is closed once the file is gone. A listener does not notice that,
// and no client reaches it.
func deleted(ctx context.Context, path string) <-chan struct{} {
	gone := make(chan struct{})
	go func() {
		for sleep.For(ctx, time.Second) == nil {
			if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
				close(gone)
				return
			}
		}
	}()

	return gone
}

// listen opens the socket for root and the group.
func listen(s settings) (net.Listener, error) {
	group, err := groupID(s.group)
	if err != nil {
		return nil, err
	}

	if info, err := os.Lstat(s.socket); err == nil && info.Mode().Type() != os.ModeSocket {
		return nil, fmt.Errorf("%s is not a socket: choose another path", s.socket)
	}

	l, err := control.Listen(s.socket)
	if err != nil {
		return nil, err
	}

	if err := errors.Join(os.Lchown(s.socket, -1, group), os.Chmod(s.socket, 0o660)); err != nil {
		l.Close()
		return nil, err
	}

	return l, nil
}
