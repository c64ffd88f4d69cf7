package notify

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/script"
)

// A pipe is an open FIFO that receives a line for each event, such as notify_fifo or lvs_notify_fifo.
type pipe struct {
	file    *os.File
	created bool           // we created it, so we remove it on close
	lost    bool           // the last line was dropped, and that was logged
	reader  *reader        // nil if there is none, or it could not be started
	command script.Command // of the reader; without arguments if there is none
}

// fifoLine returns the line that keepalived writes to a FIFO for an event, or "" if it writes none.
func fifoLine(e status.Event) string {
	if vs := e.Origin.Virtual; vs != nil && vs.Group != "" { // keepalived has port 0 where our name has the protocol
		e.VirtualServer = e.VirtualServer[:strings.LastIndex(e.VirtualServer, ":")+1] + "0"
	}

	switch e.Kind {
	case status.KindVirtual:
		return fmt.Sprintf("VS %s %s\n", e.VirtualServer, e.State)
	case status.KindServer:
		return fmt.Sprintf("RS %s %s %s\n", e.RealServer, e.VirtualServer, e.State)
	case status.KindVRRP:
		return fmt.Sprintf("INSTANCE \"%s\" %s %d\n", e.Instance, e.State, e.Priority)
	case status.KindVRRPNews:
		if strings.HasSuffix(e.State, "_PRIORITY") && (e.Origin.Instance == nil || !e.Origin.Instance.Notify.Priority) {
			return "" // only written with notify_priority_changes
		}
		return fmt.Sprintf("INSTANCE \"%s\" %s %d\n", e.Instance, e.State, e.Priority)
	case status.KindVRRPGroup:
		return fmt.Sprintf("GROUP \"%s\" %s %d\n", e.Instance, e.State, e.Priority)
	}

	return ""
}

// setPipes opens the configured FIFOs and closes all others. An unchanged FIFO stays open, and its reader script
// starts again if it has failed.
func (n *Notifier) setPipes() {
	wanted := map[string]*config.FIFO{}
	for _, f := range []*config.FIFO{n.config.Global.NotifyFIFO, n.config.Global.LVSNotifyFIFO, n.config.Global.VRRPNotifyFIFO} {
		if f != nil && f.Path != "" {
			wanted[f.Path] = f
		}
	}

	for path, p := range n.pipes {
		if f := wanted[path]; f == nil || !sameCommand(n.readerOf(f), p.command) {
			n.closePipe(path, p)
		}
	}

	for path, f := range wanted {
		if p := n.pipes[path]; p != nil {
			if f.Script != nil && (p.reader == nil || p.reader.failed.Load()) {
				n.startReader(p, f)
			}
			continue
		}

		p, err := n.openPipe(f)
		if err != nil {
			n.log.Error("can't use the FIFO: no events are written to it", "pipe", path, "error", err)
			n.pipeFailures.record("FIFO "+path, err)
			continue
		}

		n.pipes[path] = p
	}
}

func (n *Notifier) readerOf(f *config.FIFO) script.Command {
	if f.Script == nil {
		return script.Command{}
	}
	return command(f.Script, &n.config.Global)
}

func sameCommand(a, b script.Command) bool {
	return slices.Equal(a.Args, b.Args) && a.User == b.User && a.Group == b.Group && a.Secure == b.Secure
}

// openPipe opens a FIFO, creating it if needed, and starts its reader script.
func (n *Notifier) openPipe(f *config.FIFO) (_ *pipe, err error) {
	p := &pipe{command: n.readerOf(f)}
	err = unix.Mkfifo(f.Path, 0o600)
	p.created = err == nil
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}

	// O_RDWR lets the open succeed without a reader, and lines stay buffered until one comes.
	p.file, err = os.OpenFile(f.Path, os.O_RDWR|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}

	if info, err := p.file.Stat(); err != nil || info.Mode()&fs.ModeNamedPipe == 0 {
		return nil, errors.Join(err, p.file.Close(), errors.New("it exists, but is not a FIFO"))
	}

	if err := n.chownPipe(p, f); err != nil {
		return nil, errors.Join(err, p.file.Close())
	}

	if f.Script != nil {
		n.startReader(p, f)
	}

	return p, nil
}

// chownPipe hands a FIFO that root owns to the user who will read it. That applies to a new FIFO,
// and to an existing one with a reader script, which an earlier director may have left.
func (n *Notifier) chownPipe(p *pipe, f *config.FIFO) error {
	if os.Geteuid() != 0 || !p.created && f.Script == nil {
		return nil
	}

	info, err := p.file.Stat()
	if err != nil {
		return err
	}

	if is, ok := info.Sys().(*syscall.Stat_t); !ok || is.Uid != 0 {
		return nil
	}

	user, group := f.User, f.Group
	if user == "" {
		c := command(&syntax.Script{}, &n.config.Global)
		if f.Script != nil {
			c = p.command
		}
		user, group = c.User, c.Group
	}

	uid, gid, err := script.IDs(user, group)
	if err != nil {
		return err
	}

	return p.file.Chown(int(uid), int(gid))
}

// writePipes writes an event's line to the FIFOs for its kind. A FIFO that is full loses the line.
func (n *Notifier) writePipes(e status.Event) {
	text := fifoLine(n.asWritten(e))
	if text == "" {
		return
	}

	of := n.config.Global.LVSNotifyFIFO
	if e.Kind == status.KindVRRP || e.Kind == status.KindVRRPGroup || e.Kind == status.KindVRRPNews {
		of = n.config.Global.VRRPNotifyFIFO
	}

	for path, p := range n.pipes {
		if !hasPath(n.config.Global.NotifyFIFO, path) && !hasPath(of, path) {
			continue
		}

		err := writeNow(p.file, text)
		if err != nil && !p.lost {
			n.log.Error("lines for a FIFO are lost: no program reads it, or it is too slow", "pipe", path, "error", err)
		}

		p.lost = err != nil
	}
}

func hasPath(f *config.FIFO, path string) bool { return f != nil && f.Path == path }

// writeNow writes to a FIFO without blocking. A line shorter than PIPE_BUF is written whole or not at all (pipe(7)).
func writeNow(f *os.File, text string) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}

	var failed error
	err = raw.Write(func(fd uintptr) bool {
		_, failed = unix.Write(int(fd), []byte(text))
		return true
	})

	return errors.Join(err, failed)
}

func (n *Notifier) closePipes() {
	for path, p := range n.pipes {
		n.closePipe(path, p)
	}
}

func (n *Notifier) closePipe(path string, p *pipe) {
	p.file.Close()
	if p.reader != nil {
		p.reader.stop()
	}
	if p.created {
		_ = os.Remove(path)
	}

	delete(n.pipes, path)
}
