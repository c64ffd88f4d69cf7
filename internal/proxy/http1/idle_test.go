package http1

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

func TestIdleConnectionMustBeQuiet(t *testing.T) {
	for name, disturb := range map[string]func(net.Conn){
		"quiet":        nil,
		"closed":       func(server net.Conn) { server.Close() },
		"another page": func(server net.Conn) { _, _ = io.WriteString(server, "HTTP/1.1 200 OK\r\n\r\n") },
	} {
		t.Run(name, func(t *testing.T) {
			client, server := socketPair(t)
			var idle Idle
			defer idle.Close()

			c := idle.NewConn(Key{}, client)
			c.Begin(t.Context(), time.Minute, time.Minute)
			_, _ = io.WriteString(server, "HTTP/1.1 204 No Content\r\n\r\n")
			if _, err := c.ReadResponse("GET", new(message.Header), new(message.Text)); err != nil {
				t.Fatal(err)
			}

			if disturb != nil {
				disturb(server)
				for deadline := time.Now().Add(time.Minute); c.quiet() && time.Now().Before(deadline); {
					time.Sleep(time.Millisecond)
				}
			}

			c.keepAlive = time.Hour
			c.Release()
			if idle.Get(Key{Preface: "another client"}) != nil {
				t.Error("got a connection with another key")
			}
			if reused := idle.Get(Key{}) != nil; reused != (disturb == nil) {
				t.Errorf("reused: %v", reused)
			}
		})
	}
}

func socketPair(t *testing.T) (client, server net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	if client, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		client.Close()
		server.Close()
	})

	return client, server
}
