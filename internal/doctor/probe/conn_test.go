package probe

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestConn connects to an address that this host has too.
func TestConn(t *testing.T) {
	for _, family := range [][3]string{{"192.0.2.1", "192.0.2.100", "/24"}, {"2001:db8::1", "2001:db8::100", "/64"}} {
		t.Run(family[0], func(t *testing.T) {
			links.Enter(t)
			there := links.Other(t)
			links.AddVethTo(t, "near", "far", there)
			links.AddAddress(t, "near", family[0]+family[2])

			own, vip := addr(family[0]), addr(family[1])
			links.AddAddress(t, "lo", netip.PrefixFrom(vip, vip.BitLen()).String())

			var listener net.Listener
			var mac MAC
			there(func() {
				links.AddAddress(t, "far", family[1]+family[2])
				listener = must.Get(net.Listen("tcp", ":80"))
				mac = MAC(links.Device(t, "far").Attrs().HardwareAddr)
				must.Run(t, "ip", "neighbour", "add", family[0], "dev", "far", "lladdr", "02:00:00:00:00:01")
			})

			must.Run(t, "ip", "link", "set", "near", "address", "02:00:00:00:00:01")
			defer listener.Close()

			go func() {
				if c, err := listener.Accept(); err == nil {
					_, _ = io.CopyN(c, c, 3000)
					c.Close()
				}
			}()

			dial := func(link string, hop MAC, port uint16, timeout time.Duration) (*Conn, error) {
				c := must.Get(NewConn(links.Device(t, link).Attrs().Index, 1500, hop, own, netip.AddrPortFrom(vip, port)))
				t.Cleanup(func() { c.Close() })
				return c, c.Handshake(timeout)
			}

			c, err := dial("near", mac, 80, time.Minute)
			must.NoError(t, err)
			must.Get(c.Write(make([]byte, 3000)))
			if echo, err := io.ReadAll(c); len(echo) != 3000 || err != nil {
				t.Errorf("got %d bytes and %v", len(echo), err)
			}
			if _, err := dial("near", mac, 81, time.Minute); !errors.Is(err, syscall.ECONNREFUSED) {
				t.Errorf("a closed port: %v", err)
			}
			if _, err := dial("near", MAC{2}, 80, time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("a wrong MAC: %v", err)
			}
			if _, err := dial("lo", MAC{}, 80, time.Minute); !errors.Is(err, ErrLooped) {
				t.Errorf("a loop: %v", err)
			}
		})
	}
}
