package marked

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"testing/iotest"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

var errCanceled = errors.New("the client cancels")

func (m mark) path() string { return fmt.Sprintf("/%s/%d", m.pool, m.body) }

func (m mark) request(origin string) *http.Request {
	r := must.Get(http.NewRequest(http.MethodGet, origin+m.path(), nil))
	r.Header.Set("Mark", m.text())

	if m.prepare != nil {
		m.prepare(m, r)
	}

	return r
}

// cancelsEarly reports whether the client leaves within its upload, or else as soon as it has sent its request.
func (m mark) cancelsEarly() bool { return m.cancels && m.id%2 == 0 }

// beforeCancel returns how many bytes of a body pass before the client leaves.
func (m mark) beforeCancel(body []byte) int64 { return int64(m.cancelAt * float64(len(body))) }

// source returns the reader of an upload, which fails where the client cancels.
func (m mark) source(body []byte) io.Reader {
	if !m.cancelsEarly() {
		return bytes.NewReader(body)
	}
	return io.MultiReader(bytes.NewReader(body[:m.beforeCancel(body)]), iotest.ErrReader(errCanceled))
}

// judge reads and checks a response. A canceling client reads only a part.
func (m mark) judge(r *http.Response) error {
	if got := r.Header.Get("Proxy-Mark"); got != m.text() {
		return fmt.Errorf("got status %d with the proxy's mark %q", r.StatusCode, got)
	}
	if got := r.Header.Get("Server-Mark"); got != m.text() && !m.shared {
		return fmt.Errorf("got status %d with the server's mark %q", r.StatusCode, got)
	}

	// Meanwhile the sockets fill up, and the proxy reads ahead.
	if m.pauses {
		time.Sleep(100 * time.Millisecond)
	}

	if m.cancels {
		_, _ = io.CopyN(io.Discard, r.Body, m.beforeCancel(m.download()))
		return nil
	}

	body, err := io.ReadAll(r.Body)
	if err != nil {
		return fmt.Errorf("after %d bytes: %w", len(body), err)
	}

	compressed := r.Header.Get("Content-Encoding") == "gzip"
	if compressed && r.Request.Header.Get("Accept-Encoding") == "gzip" {
		body, err = gunzip(body)
		if err != nil {
			return err
		}
	}

	return m.check(m, r, body)
}

func gunzip(body []byte) ([]byte, error) {
	plain, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}
