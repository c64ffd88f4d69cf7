package front

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A faultyConn panics when it reads an exclamation mark.
type faultyConn struct{ net.Conn }

func (c faultyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if bytes.Contains(p[:n], []byte("!")) {
		panic("a fault")
	}
	return n, err
}

func TestPanicInAReaderEndsOnlyItsConnection(t *testing.T) {
	const (
		request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"
		// The stream asks for /wait, whose handler ends only with its connection.
		stream = preface + "\x00\x00\x00\x04\x00\x00\x00\x00\x00" +
			"\x00\x00\x0c\x01\x05\x00\x00\x00\x01\x82\x86\x04\x05/wait\x01\x01a"
	)

	for _, row := range []struct {
		name, first string
		pause       time.Duration
		last        string
	}{
		{"a new connection", "G", 0, "!"},
		{"after waking", request, 2 * awakeTime, "G!"},
		{"while asleep", request, 2 * awakeTime, "!"},
		{"HTTP2", stream, awakeTime / 2, "!"},
		{"HTTP2 while asleep", stream, 2 * awakeTime, "!"},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log strings.Builder
				s := New(Settings{
					Open:          func(net.Conn) message.Handler { return new(rig) },
					MaxHeader:     1 << 10,
					HeaderTimeout: time.Minute,
					IdleTimeout:   time.Minute,
					Log:           slog.New(slog.NewTextHandler(&log, nil)),
				})
				defer s.Close()

				client, socket := net.Pipe()
				l := make(pipeListener, 1)
				l <- faultyConn{socket}
				l.Close()
				s.Start(l)

				go func() { _, _ = io.Copy(io.Discard, client) }()
				fmt.Fprint(client, row.first)
				time.Sleep(row.pause)
				fmt.Fprint(client, row.last)

				s.Wait()
				if !strings.Contains(log.String(), "a fault") {
					t.Errorf("the log has %q", &log)
				}

				// Package synctest fails the test if a goroutine is left after this.
				time.Sleep(time.Minute)
			})
		})
	}
}
