package bgp

import (
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/sys/privsep"
)

func TestMain(m *testing.M) {
	privsep.Main(Worker)
	os.Exit(m.Run())
}

func TestDeadWorkerIsDown(t *testing.T) {
	t.Parallel()

	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	router, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IP{127, 0, 0, 1}})
	check(err)
	defer router.Close()

	events := make(chan struct{}, 1000)
	settings := Settings{Neighbor: router.Addr().(*net.TCPAddr).AddrPort(), LocalAS: 64497, RemoteAS: 64496, HoldTime: 180 * time.Second, IPv4: true}
	s, err := OpenInWorker(settings, func() { events <- struct{}{} })
	check(err)
	defer s.Close(false)

	deadline := time.Now().Add(time.Minute)
	received := make(chan error, 1)

	await := func(holds func(State) bool) {
		t.Helper()

		for !holds(s.State()) {
			select {
			case <-events:
			case <-time.After(time.Until(deadline)):
				t.Fatalf("the state stays %+v", s.State())
			}
		}
	}

	go func() {
		err := receiveUpdate(router, deadline)
		for err != nil && time.Now().Before(deadline) {
			err = receiveUpdate(router, deadline)
		}
		received <- err
	}()

	check(s.Announce(nil))
	await(func(s State) bool { return s.Up && s.IPv4 })
	routes := map[netip.Addr]Attributes{netip.MustParseAddr("198.51.100.100"): {}}
	check(s.Announce(routes))
	check(<-received)

	check(syscall.Kill(s.process.PID(), syscall.SIGKILL))
	await(func(s State) bool { return !s.Up && strings.Contains(s.Reason, "drover-bgp has ended") })
	if s.Announce(routes) == nil {
		t.Error("unchanged routes hide the worker's end")
	}
}
