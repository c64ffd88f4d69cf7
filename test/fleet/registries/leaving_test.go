//go:build fleet

package registries

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// echoAfterUpgrade switches protocols like a WebSocket's server, and then sends back what it gets.
func echoAfterUpgrade(w http.ResponseWriter, _ *http.Request) {
	if c, _, err := http.NewResponseController(w).Hijack(); err == nil {
		defer c.Close()
		fmt.Fprint(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(c, c)
	}
}

func (s *site) openWebSocket(node, address string) (c net.Conn) {
	must.NoError(s.t, s.Do(node, func() (err error) {
		c, err = net.DialTimeout("tcp", address, limit)
		return err
	}))
	s.t.Cleanup(func() { c.Close() })

	must.NoError(s.t, c.SetDeadline(time.Now().Add(limit)))
	fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: app\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
	answer, err := http.ReadResponse(bufio.NewReader(c), nil)
	must.NoError(s.t, err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusSwitchingProtocols {
		s.t.Fatalf("%s answers %s", address, answer.Status)
	}

	return c
}

func TestLeaving(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	body := "file " + s.write("web.json", targets("11:9000")) + "\n" + checked
	s.up(body, body)

	var l net.Listener
	must.NoError(t, s.Do(lab.Servers[0], func() (err error) {
		l, err = net.Listen("tcp4", ":9000")
		return err
	}))

	server := &http.Server{Handler: http.HandlerFunc(echoAfterUpgrade)}
	t.Cleanup(func() { server.Close() })

	go func() { _ = server.Serve(l) }() // it ends by Close
	s.awaitBoth("11:9000=1")
	open := []net.Conn{s.openWebSocket(lab.Client, vip+":80"), s.openWebSocket(lab.Director, "127.0.0.1:8088")}

	t.Log("a server that leaves the list keeps its connections, also over a restart of the director")
	s.write("web.json", targets("12:80"))
	s.awaitBoth("11:9000=0 12:80=1")
	must.NoError(t, s.StopServer(t.Context(), lab.Director))
	must.NoError(t, s.StartServer(t.Context(), lab.Director))
	s.awaitText("drover status", "discover web0  file  1 listed, 1 leaving", "discover app  file  1 listed, 1 leaving", "All is well")
	s.awaitAnswers("rs2")

	for _, c := range open {
		fmt.Fprint(c, "x")
		_, err := c.Read(make([]byte, 1))
		must.NoError(t, err)
		c.Close()
	}

	t.Log("it goes with the last one")
	s.awaitBoth("12:80=1")
}
