//go:build kernel61

package cards

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// serveHTTP has the server answer each request with its body, until the test ends.
func (n network) serveHTTP(ports ...int) {
	server := &http.Server{ReadHeaderTimeout: must.Timeout, IdleTimeout: time.Hour}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the browser notices what is missing
		_, _ = w.Write(body)
	})
	n.Cleanup(func() { server.Close() })

	for _, port := range ports {
		address := fmt.Sprintf(":%d", port)
		listener := in(n, "server", func() (net.Listener, error) { return net.Listen("tcp4", address) })
		go func() { _ = server.Serve(listener) }() // it ends with Close
	}
}

// A browser has one connection. Unlike an http.Client, it can't hide a broken one by dialling again.
type browser struct {
	conn    net.Conn
	answers *bufio.Reader
}

func (n network) newBrowser(service netip.AddrPort) *browser {
	n.Helper()
	conn := in(n, "client", func() (net.Conn, error) { return net.DialTimeout("tcp", service.String(), must.Timeout) })
	n.Cleanup(func() { abort(conn) })
	return &browser{conn: conn, answers: bufio.NewReader(conn)}
}

// fetch posts the payload, and compares the answer with it.
func (b *browser) fetch() error {
	if err := b.conn.SetDeadline(time.Now().Add(must.Timeout)); err != nil {
		return err
	}

	url := "http://" + b.conn.RemoteAddr().String()
	request := must.Get(http.NewRequest(http.MethodPost, url, bytes.NewReader(payload)))
	if err := request.Write(b.conn); err != nil {
		return fmt.Errorf("send the request: %w", err)
	}

	answer, err := http.ReadResponse(b.answers, request)
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	defer answer.Body.Close()

	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return fmt.Errorf("read the answer's body: %w", err)
	}
	if !bytes.Equal(body, payload) {
		return errors.New("the answer differs from the request")
	}
	return nil
}

// browse fetches again and again, until stop is called. That returns the first error.
func (b *browser) browse() (stop func() error) {
	var stopped atomic.Bool
	ended := make(chan error, 1)

	go func() {
		var err error
		for err == nil && !stopped.Load() {
			time.Sleep(200 * time.Millisecond) // leaves the directors some of the CPUs
			err = b.fetch()
		}
		ended <- err
	}()

	return func() error {
		stopped.Store(true)
		return <-ended
	}
}
