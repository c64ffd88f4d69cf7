//go:build bench

package layer7

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"runtime"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// handshakes sends each request on a new connection, 32 at a time. h2load cannot do this: it resumes its sessions.
func (b *bench) handshakes(p *process, l load, requests int) error {
	var cpu unix.CPUSet
	cpu.Set(must.Get(strconv.Atoi(b.loadCPU)))

	var clients sync.WaitGroup
	errs := make([]error, 32)
	for i := range errs {
		clients.Go(func() {
			runtime.LockOSThread() // never unlocked, so that the pinned thread ends with the client
			check(unix.SchedSetaffinity(0, &cpu))
			for n := i; n < requests && errs[i] == nil; n += len(errs) {
				errs[i] = b.fullHandshake(p, l)
			}
		})
	}

	clients.Wait()
	return cmp.Or(errs...)
}

// fullHandshake sends one request, and checks that its handshake was the same work for every proxy.
func (b *bench) fullHandshake(p *process, l load) error {
	conn, _, err := b.get(p, l)
	if err != nil {
		return err
	}
	defer conn.Close()

	s := conn.(*tls.Conn).ConnectionState()
	if s.DidResume || s.CurveID != tls.X25519 || s.Version != tls.VersionTLS13 {
		return fmt.Errorf("got %s with %s, resumed: %v", tls.VersionName(s.Version), s.CurveID, s.DidResume)
	}

	return nil
}
