package director

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/dump"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/director/failover"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// rtmin2 is SIGRTMIN+2 as the C library numbers it, which reserves the first two real-time signals for itself.
const rtmin2 = unix.Signal(36)

// statsClear is SIGRTMAX-1.
const statsClear = unix.Signal(63)

// defaultUmask keeps the passwords in the dumps from other users.
const defaultUmask fs.FileMode = 0o177

// Signals has the director's signals, by the names that "keepalived --signum" takes.
var Signals = map[string]unix.Signal{
	"STOP":        unix.SIGTERM,
	"RELOAD":      unix.SIGHUP,
	"DATA":        unix.SIGUSR1,
	"STATS":       unix.SIGUSR2,
	"STATS_CLEAR": statsClear,
	"JSON":        rtmin2,
}

// DumpConfig writes a configuration as "keepalived -d" logs it: in the format of the dumps, without runtime state.
func DumpConfig(w io.Writer, c *config.Config) error {
	return errors.Join(dump.Global(w, c), failover.DumpConfig(w, c), dump.Pools(w, c, nil), dump.Neighbours(w, c, nil))
}

// A dumpFile is one of the files that keepalived writes when it gets a signal.
type dumpFile struct {
	signal os.Signal
	name   string
	write  func(io.Writer) error
}

// writeDumps writes keepalived's dump files on its signals until ctx ends, for the exporters and operators that rely on
// them.
func writeDumps(ctx context.Context, d *daemon.Director, p *parts, o *Options) {
	writeBFD := func(w io.Writer) error {
		c, err := d.Config(ctx)
		if err != nil {
			return err
		}
		return p.bfd.WriteData(w, c)
	}
	dumps := []dumpFile{
		{unix.SIGUSR1, "keepalived.data", p.routers.WriteData},
		{unix.SIGUSR1, "keepalived_check.data", func(w io.Writer) error { return p.pools.WriteData(ctx, w) }},
		{unix.SIGUSR1, "keepalived_bfd.data", writeBFD},
		{unix.SIGUSR2, "keepalived.stats", p.routers.WriteStats},
		{statsClear, "keepalived.stats", p.routers.WriteAndClearStats},
		{rtmin2, "keepalived.json", p.routers.WriteJSON},
	}

	signals := make(chan os.Signal, 8)
	signal.Notify(signals, unix.SIGUSR1, unix.SIGUSR2, statsClear, rtmin2)
	defer signal.Stop(signals)

	for {
		var received os.Signal
		select {
		case <-ctx.Done():
			return
		case received = <-signals:
		}

		process := &o.Process
		if c, err := d.Config(ctx); err == nil {
			process = &c.Global.Process
		}

		for _, one := range dumps {
			if one.signal != received {
				continue
			}
			if err := one.rewrite(o, process); err != nil {
				o.Log.Error("can't write a dump", "file", one.path(o, process), "error", err)
			}
		}
	}
}

// path returns where the dump goes. As in keepalived, TMPDIR counts only if it is absolute.
func (d *dumpFile) path(o *Options, process *config.Process) string {
	folder := o.Getenv("TMPDIR")
	if !filepath.IsAbs(folder) {
		folder = "/tmp"
	}
	return process.DumpPath(filepath.Join(folder, d.name))
}

func (d *dumpFile) rewrite(o *Options, process *config.Process) error {
	var text bytes.Buffer
	if err := d.write(&text); err != nil {
		return err
	}

	umask := cmp.Or(o.Umask, process.Umask, new(defaultUmask))
	return atomicfile.Write(d.path(o, process), text.Bytes(), 0o666&^*umask)
}
