package oldkernel

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/need"
)

func TestEnter(t *testing.T) {
	need.Root(t)

	if err := Enter(); err != nil {
		t.Fatal(err)
	}
	if _, err := unix.PidfdOpen(unix.Getpid(), 0); !errors.Is(err, unix.ENOSYS) {
		t.Errorf("pidfd_open: %v", err)
	}
	if cookie, err := namespace.Cookie(); err != nil || cookie>>52 != 1 {
		t.Errorf("cookie %#x (%v), want a derived one", cookie, err)
	}
}
