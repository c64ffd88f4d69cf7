package forward

import (
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// A Fault is why the proxy last refused a request through no fault of its client or a server. The
// zero value means never.
type Fault struct {
	At     time.Time
	Reason string
}

type lastFault struct{ fault atomic.Pointer[Fault] }

func (l *lastFault) set(err error) { l.fault.Store(&Fault{At: time.Now(), Reason: err.Error()}) }

func (l *lastFault) get() Fault {
	if f := l.fault.Load(); f != nil {
		return *f
	}
	return Fault{}
}

// Faults returns the last failure to buffer a request's body, and to read a password file.
func (h *Handler) Faults() (buffer, passwords Fault) {
	return h.bufferFault.get(), h.passwordFault.get()
}

// CheckBufferFolder finds a mistyped folder before the first upload does.
func CheckBufferFolder(folder string) error {
	if folder == "" {
		return nil
	}

	info, err := os.Stat(folder)
	if err != nil {
		return fmt.Errorf("buffer_folder: %w", err)
	}
	if !info.IsDir() {
		return fmt.Errorf("buffer_folder: %s: expected a folder", folder)
	}

	return nil
}
