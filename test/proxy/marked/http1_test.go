package marked

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// An http1 sends a batch on as few connections as the proxy allows.
type http1 struct {
	endpoint
	old       bool // it speaks HTTP/1.0
	pipelines bool
}

func (c http1) send(batch []mark) error {
	for len(batch) > 0 {
		// A cancel ends the connection, so no request may follow it there.
		n := 1
		for n < len(batch) && !batch[n-1].cancels {
			n++
		}

		done, err := c.connection(batch[:n])
		if err != nil {
			return fmt.Errorf("%v: %w", batch[done], err)
		}

		batch = batch[done:]
	}

	return nil
}

// connection returns how many requests were done when the connection ended.
func (c http1) connection(batch []mark) (done int, err error) {
	conn, err := c.dial()
	if err != nil {
		return 0, err
	}
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(timeout)) // fails only where Read does
	in := bufio.NewReader(conn)

	// The requests are written on another goroutine, because a response may come at any time.
	written := make(chan error, len(batch))
	write := func(marks ...mark) {
		for _, m := range marks {
			written <- c.write(conn, m.request(c.origin()))
		}
	}

	if c.pipelines {
		go write(batch...)
	}

	for i, m := range batch {
		if !c.pipelines {
			go write(m)
		}

		if m.cancelsEarly() {
			<-written //nolint:errcheck // a cancel fails the write
			return i + 1, nil
		}

		last, err := c.read(conn, in, m, written)
		if err != nil {
			return i, err
		}
		if last {
			return i + 1, nil
		}
	}

	return len(batch), nil
}

func (c http1) write(conn net.Conn, r *http.Request) error {
	if !c.old {
		return r.Write(conn)
	}

	// The writer keeps its first error for Flush.
	out := bufio.NewWriter(conn)
	fmt.Fprintf(out, "%s %s HTTP/1.0\r\nHost: %s\r\n", r.Method, r.URL.Path, r.Host)
	_ = r.Header.Write(out)

	if r.Body == nil {
		fmt.Fprint(out, "\r\n")
	} else {
		fmt.Fprintf(out, "Content-Length: %d\r\n\r\n", r.ContentLength)
		_, _ = io.Copy(out, r.Body)
	}

	return out.Flush()
}

// read judges the next response, and reports whether it is the connection's last.
func (c http1) read(conn net.Conn, in *bufio.Reader, m mark, written <-chan error) (last bool, err error) {
	r, err := http.ReadResponse(in, m.request(c.origin()))
	if err != nil {
		return false, err
	}

	if err := <-written; err != nil {
		return false, fmt.Errorf("send the request that got status %d: %w", r.StatusCode, err)
	}

	// In a tunnel the client sends the upload, and all that the server sends counts as the body.
	if r.StatusCode == http.StatusSwitchingProtocols {
		if _, err := conn.Write(m.upload()); err != nil {
			return false, err
		}

		r.Body = io.NopCloser(in)
		r.Close = true
	}

	return r.Close || c.old, m.judge(r)
}
