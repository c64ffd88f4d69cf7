package zookeeper

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery/discoverytest"
)

// test/fleet/sources has the sessions with a real ZooKeeper.
func TestNoSession(t *testing.T) {
	for greeting, want := range map[string]string{
		"":                         "the server does not answer in time",
		"HTTP/1.1 400 Bad Request": "the server does not speak ZooKeeper's protocol",
		"\x00\x00\x00\x01\x00":     errProtocol.Error(),
		"\x00\x00\x00\x14" + strings.Repeat("\x00", 16) + "\x7f\x00\x00\x00":     errProtocol.Error(), // a password of 2 GB
		"\x00\x00\x00\x14" + strings.Repeat("\x00", 15) + "\x01\x00\x00\x00\x00": errNoTimeout.Error(),
		"\x00\x00\x00\x14" + strings.Repeat("\x00", 20):                          errLost.Error(),
	} {
		t.Run(want, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()

			go func() {
				for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
					_, _ = io.WriteString(c, greeting)
					_, _ = io.Copy(io.Discard, c)
					c.Close()
				}
			}()

			host := listener.Addr().String()
			r := New(&discoverconf.ZooKeeperSource{Hosts: []string{host}, Application: "app"})
			r.timeout = 200 * time.Millisecond
			discoverytest.Watch(t, r)("failed: connect to ZooKeeper: " + host + ": " + want)
		})
	}
}
