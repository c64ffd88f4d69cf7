package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// pollInterval is how often certificate files are looked at. Each file adds a millisecond.
const pollInterval = 2 * time.Second

// A slot holds the certificate that is in use, or nil.
type slot = atomic.Pointer[tls.Certificate]

// A file is a certificate that someone else renews. Only Prepare and then watchFiles call its methods.
type file struct {
	model.Certificate
	slot    slot
	stamps  [2]stamp // of the files that slot was read from
	trouble atomic.Pointer[trouble]
	at      syntax.Position        // of the first site that names it
	fault   atomic.Pointer[string] // of the chain in slot
}

// A trouble is an error that has lasted since some time.
type trouble struct {
	since  time.Time
	reason string
}

// A stamp changes when a file is written or replaced, or when a link on its path leads elsewhere.
type stamp struct {
	device, inode uint64
	size          int64
	changed       syscall.Timespec
}

func stampOf(path string) stamp {
	info, err := privsep.Stat(path)
	if err != nil {
		return stamp{} // reading the file reports it
	}
	s := info.Sys().(*syscall.Stat_t)
	return stamp{s.Dev, s.Ino, s.Size, s.Ctim}
}

// refresh reads the files if they have changed, or could not be used last time. After an error, the old pair stays.
func (f *file) refresh(now time.Time) (changed bool, err error) {
	old := f.slot.Load()
	stamps := [2]stamp{stampOf(f.File), stampOf(cmp.Or(f.KeyFile, f.File))}
	if old != nil && stamps == f.stamps && f.trouble.Load() == nil {
		return false, nil
	}

	pair, err := readPair(f.File, f.KeyFile)
	if err != nil {
		return false, err
	}
	if old != nil && validAt(old.Leaf, now) && !validAt(pair.Leaf, now) {
		return false, fmt.Errorf("%s: it is valid only from %s to %s",
			f.File, Date(pair.Leaf.NotBefore), Date(pair.Leaf.NotAfter))
	}

	f.stamps = stamps
	f.slot.Store(pair)
	f.fault.Store(new(chainOf(pair).fault(now)))

	return old == nil || !old.Leaf.Equal(pair.Leaf), nil
}

// watchFiles polls, because inotify misses the links on a path, and changes on network file systems.
func (m *Manager) watchFiles(ctx context.Context) {
	for sleep.For(ctx, pollInterval+time.Duration(len(m.config.Load().files))*time.Millisecond) == nil {
		m.refreshFiles(time.Now())
	}
}

func (m *Manager) refreshFiles(now time.Time) {
	c := m.config.Load()
	reindex := false
	for _, f := range c.files {
		changed, err := f.refresh(now)
		if err != nil {
			since := cmp.Or(f.trouble.Load(), &trouble{since: now}).since
			f.trouble.Store(&trouble{since, m.options.Advise(err).Error()})
			continue
		}

		f.trouble.Store(nil)
		if changed {
			reindex = true
			m.options.Log.Info("A new certificate is in use", "file", f.File, "expires", f.slot.Load().Leaf.NotAfter)
		}
	}

	if reindex {
		c.reindex()
	}
}
