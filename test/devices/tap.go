package devices

import (
	"errors"
	"os"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// openTap makes a tap device as QEMU does: packets pass whole, with a header that says what is left to do.
// A tun device gets no offloads.
func openTap(t *testing.T, h Host, name string, kind Kind) *os.File {
	t.Helper()

	const path = "/dev/net/tun"
	request, err := unix.NewIfreq(name)
	must.NoError(t, err)

	mode := uint16(unix.IFF_TAP)
	offloads := unix.TUN_F_CSUM | unix.TUN_F_TSO4 | unix.TUN_F_TSO6
	if kind == Tun {
		mode = unix.IFF_TUN
		offloads = 0
	}

	request.SetUint16(mode | unix.IFF_NO_PI | unix.IFF_VNET_HDR)

	fd := in(t, h, func() (int, error) { return unix.Open(path, unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0) })
	err = errors.Join(
		unix.IoctlIfreq(fd, unix.TUNSETIFF, request),
		unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, offloads),
	)

	tap := os.NewFile(uintptr(fd), path)
	t.Cleanup(func() { tap.Close() })

	must.NoError(t, err)
	return tap
}

// relay carries packets between two taps until the test ends.
func relay(t *testing.T, a, b *os.File) {
	var running sync.WaitGroup
	for from, to := range map[*os.File]*os.File{a: b, b: a} {
		running.Go(func() {
			packet := make([]byte, 1<<17)
			for {
				n, err := from.Read(packet)
				if errors.Is(err, os.ErrClosed) {
					return
				} else if err != nil {
					t.Errorf("read from a tap: %v", err)
					return
				}

				_, _ = to.Write(packet[:n]) // it may not be up yet
			}
		})
	}
	t.Cleanup(func() {
		a.Close()
		b.Close()
		running.Wait()
	})
}
