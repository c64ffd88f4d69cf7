//go:build kernel61

package ipvs

import (
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestAllowOnIPVS checks that the rules of no_accept see a packet before ip_vs does.
func TestAllowOnIPVS(t *testing.T) {
	const stranger = "192.0.2.253"
	s := newCluster(t)
	s.IP("client", "address add "+stranger+"/24 dev br0")
	s.serve("lvs1", ":22")

	allow := func(clients string) {
		s.configure("lvs1", strings.Replace(instance(100), "\n", "\nno_accept\n", 1)+strings.Replace(direct, "\n", "\nallow "+clients+"\n", 1))
	}
	connect := func(port string) error {
		return s.In("client", func() error {
			c, err := (&net.Dialer{Timeout: 2 * time.Second, LocalAddr: &net.TCPAddr{IP: net.ParseIP(stranger)}}).Dial("tcp", "192.0.2.100:"+port)
			if err == nil {
				c.Close()
			}
			return err
		})
	}

	dropped := func(port string) {
		if err := connect(port); err == nil || errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("port %s: got %v, want no answer", port, err)
		}
	}

	allow("192.0.2.254")
	s.director("lvs1", onIPVS()...)
	open := s.visit("192.0.2.100", 2)
	dropped("80")

	allow("192.0.2.252/30")
	s.expect("lvs1", "drover reload && drover status --json", 0, `"kind": "ip_vs"`)
	s.await(func() error { return connect("80") })
	dropped("22")
	s.stillServed("after a reload", open)
}
