package host

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// maxSocketFolder leaves room for a socket's name and ssh's suffix within the 108 bytes of sun_path.
const maxSocketFolder = 50

// A Dialer opens one SSH connection to each machine, which all scripts share. It never changes how
// ssh checks host keys.
type Dialer struct {
	ConfigFile string // for ssh -F; empty means the user's own
	// Interactive lets ssh ask for passphrases and about unknown hosts. Machines are then dialed one at a time.
	Interactive bool
	// Password returns the password for sudo on a machine that wants one. It may be nil.
	Password func(destination string) (string, error)

	asking sync.Mutex // held while the user may be asked

	mu       sync.Mutex // protects the fields below
	folder   string     // has the control sockets
	dialed   [][]string // each connection's options and destination
	password string     // the last that has worked
}

// Dial logs in, and finds the way to root.
func (d *Dialer) Dial(ctx context.Context, destination string) (*Host, error) {
	if d.Interactive {
		d.asking.Lock()
		defer d.asking.Unlock()
	}

	ssh, err := d.command(destination)
	if err != nil {
		return nil, err
	}

	through := func(sudo, password string) *Host {
		command := append(slices.Clone(ssh), sudo+shell.Quote("sh", "-c", loader))
		return &Host{command: command, password: password, prelude: prelude + rootPrelude, remote: true}
	}

	h := through("", "")
	who, err := h.Output(ctx, "if [ $(id -u) = 0 ]; then echo root; elif command -v sudo >/dev/null; then echo sudo; fi")
	who = strings.TrimSpace(who)
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return nil, errors.New("ssh is not installed here: install openssh-client")
	case err != nil:
		return nil, err
	case who == "root":
		return h, nil
	case who != "sudo":
		return nil, errors.New("the login is not root, and sudo is not installed: log in as root@" + destination[strings.LastIndex(destination, "@")+1:])
	}

	h = through("sudo -n ", "")
	err = h.Run(ctx, ":", nil, nil)
	if _, refused := errors.AsType[*ScriptError](err); !refused {
		return h, err
	}

	if d.Password == nil {
		return nil, fmt.Errorf("%w: log in as root, or pass --sudo-password-file", err)
	}

	// With -k, sudo reads the password every time, so the line never reaches the shell.
	return d.withPassword(ctx, destination, func(password string) *Host {
		return through("sudo -k -S -p '' ", password+"\n")
	})
}

// withPassword tries the password that has worked on another machine, and then asks for one.
func (d *Dialer) withPassword(ctx context.Context, destination string, with func(string) *Host) (*Host, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if h := with(d.password); d.password != "" && h.Run(ctx, ":", nil, nil) == nil {
		return h, nil
	}

	password, err := d.Password(destination)
	if err != nil {
		return nil, err
	}
	if strings.ContainsAny(password, "\r\n") {
		return nil, errors.New("the password for sudo must be one line")
	}

	h := with(password)
	if err := h.Run(ctx, ":", nil, nil); err != nil {
		return nil, fmt.Errorf("sudo refuses the password or the user: %w", err)
	}

	d.password = password
	return h, nil
}

// command returns ssh's command line up to the destination.
func (d *Dialer) command(destination string) ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.folder == "" {
		parent := os.TempDir()
		if len(parent) > maxSocketFolder || strings.ContainsAny(parent, ` %"'$`) {
			parent = "/tmp"
		}

		var err error
		if d.folder, err = os.MkdirTemp(parent, "drover-ssh"); err != nil {
			return nil, err
		}
	}

	args := []string{"-T", "-S", filepath.Join(d.folder, strconv.Itoa(len(d.dialed)))}
	for _, option := range []string{
		"ControlMaster=auto", "ControlPersist=30", "ConnectTimeout=15", "ServerAliveInterval=15",
		"ClearAllForwardings=yes", "RemoteCommand=none",
	} {
		args = append(args, "-o", option)
	}

	if !d.Interactive {
		args = append(args, "-o", "BatchMode=yes")
	}
	if d.ConfigFile != "" {
		args = append(args, "-F", d.ConfigFile)
	}

	args = append(args, "--", destination)
	d.dialed = append(d.dialed, args)
	return append([]string{"ssh"}, args...), nil
}

// Close ends all connections.
func (d *Dialer) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()

	for _, args := range d.dialed {
		_ = exec.CommandContext(ctx, "ssh", append([]string{"-O", "exit"}, args...)...).Run() // ControlPersist ends it otherwise
	}

	d.dialed = nil
	return os.RemoveAll(d.folder)
}
