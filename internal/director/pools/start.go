package pools

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/lvs"
)

// start restores the previous director's state, and writes the configuration's services to the data path.
func (d *Director) start(c *config.Config) {
	served := map[string]bool{}
	for i := range c.VirtualServers {
		served[c.VirtualServers[i].Name] = true
		served[oldName(c, c.VirtualServers[i].Name)] = true
	}

	stored, warnings, err := d.options.Store.read(served)
	for _, line := range warnings {
		d.host.Log.Warn(line)
	}
	if err != nil {
		// A file that we can't read must not be overwritten.
		d.host.Log.Error("can't read the state file: this director will not save its state", "error", err)
		d.options.Store.writeErr = err
		d.saveErr = err
	}

	stored.renameOverrides(c)
	d.restore(stored)

	// useConfig reads the files of FILE_CHECK, so they get their initial values first.
	d.initFiles(c)
	d.useConfig(c)

	if c.Global.Flush {
		if err := d.flush(); err != nil {
			d.dataPathFailed(err)
		}
	} else {
		d.adopt(&stored)
	}

	d.setTimeouts()

	inherited := make([]pool.State, len(d.pools))
	for i, p := range d.pools {
		inherited[i] = p.state
	}

	d.reconcile()
	d.undoOmega(&stored, inherited)
	d.shareOverrides()

	// "drover save --boot" needs the state file to distinguish our services from services that were added by hand.
	d.save()

	d.host.Log.Info("the director has started",
		"config", c.File, "virtual_servers", len(d.pools), "checks", len(d.byCheck))
}

// setTimeouts applies lvs_timeouts. Timeouts that it omits keep their values.
func (d *Director) setTimeouts() {
	if d.config.Global.Timeouts == (lvs.Timeouts{}) {
		return
	}

	t, err := d.options.Open()
	if err == nil {
		err = joinClose(t.SetTimeouts(d.config.Global.Timeouts), t)
	}
	if err != nil {
		d.host.Log.Error("can't set lvs_timeouts", "error", err)
	}
}

// initFiles writes the initial value of each track_file that has init_file.
func (d *Director) initFiles(c *config.Config) {
	for _, f := range c.Files {
		mode := os.O_WRONLY | os.O_CREATE | os.O_EXCL
		if f.Overwrite {
			mode = os.O_WRONLY | os.O_CREATE | os.O_TRUNC
		}

		// With O_NONBLOCK, a FIFO can't block the start.
		file, err := os.OpenFile(f.Path, mode|syscall.O_NONBLOCK, 0o644)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err == nil {
			_, err = fmt.Fprintln(file, f.Number)
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			d.host.Log.Error("can't write a track_file", "file", f.Path, "error", err)
		}
	}
}

// flush removes all services from the data path, whichever program has added them.
func (d *Director) flush() error {
	t, err := d.options.Open()
	if err != nil {
		return err
	}

	d.managed = map[lvs.ServiceKey][]destinationAddr{}
	return joinClose(t.Flush(), t)
}
