package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// directorLimit is how long a director may take to become ready, which includes loading the data path. It is
// systemd's default.
const directorLimit = 90 * time.Second

// startDirectors runs `drover director` on each director node, if the lab has a configuration file
// for directors. For two directors, it first writes their VRRP configuration, unless their own
// files have it.
func (l *Lab) startDirectors(ctx context.Context) error {
	if l.Config.Active {
		return nil
	}

	if l.Config.Directors > 1 && !l.Config.OwnVRRP && !l.Config.Console && !l.Config.Services {
		if err := os.WriteFile(l.vrrpFile(), []byte(l.Config.vrrp()), 0o644); err != nil {
			return fmt.Errorf("write the virtual routers: %w", err)
		}
	}

	if l.DirectorFile(Director) == "" {
		return nil
	}

	for _, director := range l.Topology.directors {
		if err := l.startDirector(ctx, director); err != nil {
			return fmt.Errorf("start the %s: %w", director, err)
		}
	}

	return nil
}

func (l *Lab) vrrpFile() string { return filepath.Join(l.folder, "vrrp.conf") }

// DirectorFile returns the path of a director's configuration file, or "" if the lab runs no director.
func (l *Lab) DirectorFile(node string) string {
	if l.Config.Console || l.Config.Services || l.Config.Active {
		return l.nodeFile(node, "conf")
	}
	if l.Config.Directors > 1 && !l.Config.OwnVRRP {
		return l.vrrpFile()
	}

	return l.Config.Keepalived
}

// startDirector starts a director, and waits until it sends READY=1 as it would to systemd (sd_notify(3)).
func (l *Lab) startDirector(ctx context.Context, director string) error {
	return l.startDirectorWith(ctx, director, l.DirectorFile(director))
}

func (l *Lab) startDirectorWith(ctx context.Context, director, file string) error {
	path := filepath.Join(l.folder, director+".notify")
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) { // left by an earlier director
		return err
	}

	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		return err
	}
	defer socket.Close()

	cmd := exec.Command(l.Config.Program, "director", "-l", "-f", file)
	if l.Config.Directors > 1 {
		cmd.Args = append(cmd.Args, "-i", director)
	}

	cmd.Env = append(os.Environ(), "PATH="+l.programFolder()+":"+os.Getenv("PATH"), "NOTIFY_SOCKET="+path)
	if err := l.startProcess(ctx, director, cmd); err != nil {
		return err
	}

	process := l.processes[len(l.processes)-1]
	text := make([]byte, 4096)
	for deadline := time.Now().Add(directorLimit); time.Now().Before(deadline) && ctx.Err() == nil; {
		if err := socket.SetReadDeadline(time.Now().Add(100 * time.Millisecond)); err != nil {
			return err
		}

		n, err := socket.Read(text)
		switch {
		case err == nil && strings.Contains(string(text[:n]), "READY=1"):
			return nil
		case err != nil && !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		case !process.Alive():
			return errors.New(l.lastLog(director))
		}
	}

	return errors.Join(fmt.Errorf("not ready after %v: %s", directorLimit, l.lastLog(director)), ctx.Err())
}

// forgetDaemons removes the sockets, state files and saved copies that the directors and agents of a deleted network
// namespace have left in pins.RunFolder. Their file names contain cookie, the kernel's ID of that namespace.
func forgetDaemons(cookie uint64) error {
	ours := regexp.MustCompile(fmt.Sprintf(`^(director|agent)_%d($|[._-])`, cookie))
	entries, err := os.ReadDir(pins.RunFolder())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}

	for _, e := range entries {
		if ours.MatchString(e.Name()) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(pins.RunFolder(), e.Name())))
		}
	}

	return err
}
