package checker

import (
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestTheRoleAccountNeverAsksForAServersKey(t *testing.T) {
	t.Parallel()

	packet := func(sequence byte, body string) []byte {
		return append([]byte{byte(len(body)), 0, 0, sequence}, body...)
	}
	const greeting = "\x0a8.0.0\x00\x01\x00\x00\x0012345678\x00\xff\xf7\x21\x02\x00\x0f\x00\x15\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00123456789012\x00caching_sha2_password\x00"
	for user, want := range map[string]bool{RoleLogin: false, "monitor": true} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must.NoError(t, err)

		asked := make(chan bool)
		go func() {
			defer close(asked)

			conn, err := l.Accept()
			l.Close()
			if err != nil {
				return
			}
			defer conn.Close()

			head := make([]byte, 4)
			_, _ = conn.Write(packet(0, greeting))
			_, _ = io.ReadFull(conn, head)
			_, _ = io.CopyN(io.Discard, conn, int64(head[0])|int64(head[1])<<8)
			_, _ = conn.Write(packet(2, "\x01\x04")) // full authentication
			_ = conn.(*net.TCPConn).CloseWrite()

			next, _ := io.ReadAll(conn)
			asked <- len(next) > 0
		}()

		c := &Check{Dialog: &Dialog{User: user, Password: "secret", Role: &Role{}}}
		c.Addr = netip.MustParseAddrPort(l.Addr().String())
		c.Timing.Timeout = time.Minute

		db, err := openMySQL(c)
		must.NoError(t, err)
		if err, got := db.PingContext(t.Context()), <-asked; err == nil || got != want {
			t.Errorf("%s: asked for the key: %v; error: %v", user, got, err)
		}

		db.Close()
	}
}
