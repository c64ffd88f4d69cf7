//go:build bench

package layer7

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// get sends one request on a new connection, and returns that connection still open.
func (b *bench) get(p *process, l load) (_ net.Conn, _ http.Header, err error) {
	conn, err := net.Dial("tcp", l.address(p))
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			conn.Close()
		}
	}()

	if l.tls {
		config := b.tls.Clone()
		if l.single {
			config.ClientSessionCache = tls.NewLRUClientSessionCache(1) // to ask for a ticket, as browsers do
		}
		conn = tls.Client(conn, config)
	}

	_ = conn.SetDeadline(time.Now().Add(time.Minute)) // fails only where the write does
	if _, err := io.WriteString(conn, l.request()); err != nil {
		return nil, nil, err
	}

	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return nil, nil, err
	}
	if n, err := io.Copy(io.Discard, response.Body); err != nil || response.StatusCode != http.StatusOK || n != int64(l.size) || response.Close {
		return nil, nil, errors.Join(fmt.Errorf("got %s with %d bytes", response.Status, n), err)
	}

	return conn, response.Header, nil
}

// verify checks that a repeated request comes from the cache exactly if the load is meant to.
func (b *bench) verify(t *testing.T, p *process, l load) {
	if size := len(l.request()); size != 920 {
		t.Fatalf("the request has %d bytes, want 920", size)
	}

	for i := range 2 {
		conn, header, err := b.get(p, l)
		if err != nil {
			t.Fatal(err)
		}

		conn.Close()
		if hit := header["Age"] != nil; i == 1 && hit != l.hit {
			t.Fatalf("cache hit: %v, want %v", hit, l.hit)
		}
	}

	if l.screened {
		verifyRobots(t, p, l)
	}
}

// verifyLog checks that the access log has a line for each request. It waits, as both proxies gather lines.
func (b *bench) verifyLog(t *testing.T, p *process) {
	end := []byte(`" "` + strings.TrimPrefix(browser[0], "User-Agent: ") + "\"\n") // of the combined format
	for deadline := time.Now().Add(5 * time.Second); ; time.Sleep(200 * time.Millisecond) {
		lines := bytes.Count(must.Get(os.ReadFile(filepath.Join(b.dir, p.address+".access"))), end)
		if lines >= p.answered {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the access log has %d lines for %d requests", lines, p.answered)
		}
	}
}
