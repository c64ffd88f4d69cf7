// Package syncdaemon starts, lists and stops the IPVS sync daemons of a network namespace. ip_vs runs them as kernel
// threads; Drover runs them as separate processes, which outlive the command that started them.
package syncdaemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/sys/process"
)

// A Host manages the IPVS sync daemons of one network namespace. The master and the backup daemon each have a file that
// they lock with flock(2) while they run. The lock ends with the process, so a killed daemon is known to be gone.
type Host struct {
	Folder string // shared by all network namespaces
	Cookie uint64 // identifies this network namespace
}

// At returns the Host for the network namespace with the given cookie. run is Drover's run directory.
func At(run string, cookie uint64) Host { return Host{filepath.Join(run, "sync"), cookie} }

// Here returns the Host for the network namespace of the calling thread.
func Here(run string) (Host, error) {
	cookie, err := namespace.Cookie()
	return At(run, cookie), err
}

// record is the content of a daemon's lock file.
type record struct {
	PID    int
	Daemon lvs.SyncDaemon
}

var roles = []lvs.SyncRole{lvs.SyncMaster, lvs.SyncBackup}

func (h Host) path(role lvs.SyncRole) string {
	return filepath.Join(h.Folder, strconv.FormatUint(h.Cookie, 10)+"."+role.String())
}

// Daemons returns the running sync daemons, the master first.
func (h Host) Daemons() ([]lvs.SyncDaemon, error) {
	var all []lvs.SyncDaemon
	for _, role := range roles {
		r, err := h.read(role)
		if err != nil {
			return nil, err
		}
		if r != nil {
			all = append(all, r.Daemon)
		}
	}

	return all, nil
}

// read returns the PID and settings of the running master or backup sync daemon, or nil if it is not running.
func (h Host) read(role lvs.SyncRole) (*record, error) {
	file, err := os.Open(h.path(role))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()

	if err := unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB); err == nil {
		return nil, nil // not locked, so a killed daemon left it behind
	}

	var r record
	if err := json.NewDecoder(file).Decode(&r); err != nil {
		return nil, fmt.Errorf("read who the %s sync daemon is: %w", role, err)
	}

	return &r, nil
}

// claim registers this process as the master or backup sync daemon, as d.Role says, until release is called. It returns
// lvs.ErrDaemonRuns if that daemon is already running.
func (h Host) claim(d lvs.SyncDaemon) (release func(), err error) {
	if err := os.MkdirAll(h.Folder, 0o755); err != nil {
		return nil, err
	}

	path := h.path(d.Role)
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600) // private, because anyone who can read it can lock it
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			file.Close()
		}
	}()

	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return nil, lvs.ErrDaemonRuns
	} else if err != nil {
		return nil, err
	}

	text, err := json.Marshal(record{os.Getpid(), d})
	if err != nil {
		return nil, err
	}

	if err := errors.Join(file.Chmod(0o600), file.Truncate(0), writeAt(file, text)); err != nil {
		return nil, err
	}

	return func() {
		_ = os.Remove(path) // a leftover file is harmless: only its lock counts
		file.Close()
	}, nil
}

func writeAt(file *os.File, text []byte) error {
	_, err := file.WriteAt(text, 0)
	return err
}

// StopDaemon stops the master or backup sync daemon, and waits until it has exited. It returns lvs.ErrNoDaemon if that
// daemon is not running.
func (h Host) StopDaemon(role lvs.SyncRole) error {
	r, err := h.read(role)
	if err != nil {
		return err
	}
	if r == nil {
		return lvs.ErrNoDaemon
	}

	err = process.Stop(r.PID, func() bool {
		again, err := h.read(role)
		return err == nil && again != nil && again.PID == r.PID
	})
	if err != nil {
		return fmt.Errorf("%s sync daemon: %w", role, err)
	}

	return nil
}

// StopAll stops all running sync daemons.
func (h Host) StopAll() error {
	var all error
	for _, role := range roles {
		if err := h.StopDaemon(role); !errors.Is(err, lvs.ErrNoDaemon) {
			all = errors.Join(all, err)
		}
	}

	return all
}
