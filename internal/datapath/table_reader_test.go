package datapath

import (
	"errors"
	"net/netip"
	"sync/atomic"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestReaderSeesWholeLists: a transaction on a single service does not change the epoch. A concurrent reader still sees
// either all old servers or all new ones.
func TestReaderSeesWholeLists(t *testing.T) {
	r := newRig(t, 64)
	reader, err := newTable(&r.objects.directorMaps)
	must.NoError(t, err)
	defer reader.unmap() //nolint:errcheck // only read

	must.NoError(t, r.table.AddService(with(ruleKey, "wlc")))
	const servers = 100
	weigh := func(weight int32, change func(lvs.ServiceKey, lvs.Destination) error) error {
		err := r.table.Begin()
		for n := range servers {
			addr := netip.AddrPortFrom(realServer(n, lvs.IPv4).Addr(), 80)
			err = errors.Join(err, change(ruleKey, lvs.Destination{Addr: addr, Forwarding: lvs.Masquerade, Weight: weight}))
		}
		return errors.Join(err, r.table.Commit())
	}

	must.NoError(t, weigh(1, r.table.AddDestination))

	// Three changes, and then the reader gets a list: so it meets them, and both weights in turn.
	const bursts, changes = 200, 3
	done := make(chan error, 1)
	read := make(chan struct{}, 1)
	go func() {
		var err error
		for i := range bursts * changes {
			if i%changes == 0 {
				<-read
			}
			err = errors.Join(err, weigh(int32(2-i%2), r.table.EditDestination))
		}

		done <- err
	}()

	seen := map[int32]int{}
	mixed := 0
	for running := true; running; {
		select {
		case err := <-done:
			must.NoError(t, err)
			running = false
		default:
		}

		service, err := reader.Service(ruleKey)
		if err != nil || len(service.Destinations) != servers {
			t.Fatalf("%d servers, %v", len(service.Destinations), err)
		}

		weight := service.Destinations[0].Weight
		for _, d := range service.Destinations {
			if d.Weight != weight {
				mixed++
				break
			}
		}

		seen[weight]++
		select {
		case read <- struct{}{}:
		default:
		}
	}

	if mixed > 0 || seen[1] < 2 || seen[2] < 2 {
		t.Errorf("%d lists of old and new weights; lists seen by weight: %v", mixed, seen)
	}
}

// TestRowMatchesItsList: a reader gets the active list's weight at every step of a commit.
func TestRowMatchesItsList(t *testing.T) {
	// The row is outside Go's heap, like a map's, so the race detector ignores it.
	memory, err := unix.Mmap(-1, 0, int(unsafe.Sizeof(directorDest{})), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	must.NoError(t, err)
	defer func() { must.NoError(t, unix.Munmap(memory)) }()

	d := (*directorDest)(unsafe.Pointer(&memory[0]))
	const commits = 1_000_000
	var active atomic.Uint32
	var done atomic.Bool
	go func() {
		defer done.Store(true)

		for block := uint32(1); block <= commits; block++ {
			setNext(d, &directorDest{Weight: block}, block, false)
			active.Store(block)
			applyNext(d)
			clearNext(d)
		}
	}()

	wrong := 0
	for !done.Load() {
		block := active.Load()
		row, zeroed := rowIn(d, block)
		if block != 0 && active.Load() == block && (row.Weight != block || zeroed) {
			wrong++
		}
	}

	if wrong > 0 {
		t.Errorf("%d reads had the settings of another list", wrong)
	}
}
