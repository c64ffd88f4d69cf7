package datapath

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// shared holds what the readers of a process share after KeepOpen.
var shared struct {
	mu       sync.Mutex    // protects what follows; never held during a system call, because VRRP's adverts wait for it
	view     *view         // may be nil
	settings *sysctl.Files // nil without KeepOpen
}

// KeepOpen makes this process's readers share one set of open maps, because opening them takes 300
// system calls. Until it calls stop, the process must use only the data path of the calling
// thread's network namespace. Maps that are no longer pinned are closed at the next read, or within
// four seconds.
func KeepOpen() (stop func()) {
	settings := sysctl.Open(loopback.Sysctls)
	share(settings)

	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for sleep.ToTick(ctx, 2*sleep.Slow) == nil {
			_ = sharedView().close() // it was only read
		}
	}()

	return func() {
		cancel()
		share(nil)
		unshare(func(*view) bool { return true })
		settings.Close()
	}
}

func share(settings *sysctl.Files) {
	shared.mu.Lock()
	defer shared.mu.Unlock()
	shared.settings = settings
}

// SharedNamespace returns the cookie of the network namespace whose maps KeepOpen holds, or 0. It makes no system call.
func SharedNamespace() uint64 {
	shared.mu.Lock()
	defer shared.mu.Unlock()

	if shared.view == nil {
		return 0
	}

	return shared.view.folder.Namespace()
}

// A stamp identifies the contents of a folder of pins. The zero value matches none.
type stamp struct {
	device, inode uint64
	changed       unix.Timespec
}

// stamp returns the folder's stamp. That is zero if it has just changed: the kernel's timestamps are too coarse to show
// a second change so soon.
func (f folder) stamp() stamp {
	var s unix.Stat_t
	if unix.Lstat(f.Path(), &s) != nil || time.Since(time.Unix(s.Ctim.Unix())).Abs() < 100*time.Millisecond {
		return stamp{}
	}
	return stamp{s.Dev, s.Ino, s.Ctim}
}

// openShared is openToRead. After KeepOpen, it also leaves the view to later readers.
func (f folder) openShared() (*view, error) {
	before := f.stamp()
	v, err := f.openToRead()
	if err != nil || before == (stamp{}) || v.generation == nil {
		return v, err
	}

	shared.mu.Lock()
	defer shared.mu.Unlock()

	if shared.settings != nil && shared.view == nil {
		v.stamp = before
		shared.view = v
		v.sharers.Add(1)
	}

	return v, nil
}

// sharedView returns the shared view for the caller to read and close, or nil if there is none or a pin has changed.
func sharedView() *view {
	shared.mu.Lock()
	v := shared.view
	if v != nil {
		v.sharers.Add(1)
	}
	shared.mu.Unlock()

	if v == nil || v.folder.stamp() == v.stamp {
		return v
	}

	unshare(func(current *view) bool { return current == v })
	_ = v.close() // it was only read
	return nil
}

// unshare releases the shared view if it matches. Its last reader closes the maps.
func unshare(matches func(*view) bool) {
	var old *view

	shared.mu.Lock()
	if matches(shared.view) {
		old = shared.view
		shared.view = nil
	}
	shared.mu.Unlock()

	_ = old.close() // it was only read
}

// forwardingIsSet reports whether all loopback.Sysctls are 1.
func forwardingIsSet() bool {
	shared.mu.Lock()
	settings := shared.settings
	shared.mu.Unlock()
	return settings.AllAre("1") || loopback.IsConfigured()
}
