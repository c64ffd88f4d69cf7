package verdict

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// The sizes of bodies, in bytes.
const (
	pageSize         = 400
	minBulk, maxBulk = 8_000, 40_000
)

const (
	redirected   = "redirected"
	maxRedirects = 5
)

var filler = strings.Repeat("x", maxBulk)

// visit begins requests at the site's rate until stop is closed. It does not wait for one to end
// before it begins the next.
func (r *rig) visit(stop <-chan struct{}) {
	d := dice{rand.New(rand.NewPCG(r.Seed, 1))}
	for due := time.Now(); ; {
		due = due.Add(time.Second * time.Duration(d.between(50, 150)) / time.Duration(100*r.Site.Rate))
		select {
		case <-stop:
			return
		case <-time.After(time.Until(due)):
		}

		r.noteLag(time.Since(due))
		method := "GET"
		down := pageSize
		up := 0
		if kind := d.IntN(100); kind < r.Site.Downloads {
			down = d.between(minBulk, maxBulk)
		} else if kind < r.Site.Downloads+r.Site.Uploads {
			method = "POST"
			up = d.between(minBulk, maxBulk)
		}

		from := pick(d, r.Site.clients()...)
		text := fmt.Sprintf("%s /%d HTTP/1.1\r\nHost: example.com\r\nConnection: %s\r\nContent-Length: %d\r\n\r\n%s",
			method, down, pick(d, "close", "keep-alive"), up, filler[:up])
		r.visitors.Go(func() {
			request := Request{At: time.Since(r.began), Failure: r.ask(from, text)}
			r.mu.Lock()
			defer r.mu.Unlock()
			r.Requests = append(r.Requests, request)
		})
	}
}

func (r *rig) dial(from netip.Addr, deadline time.Time) (conn net.Conn, err error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from.AsSlice()}, Deadline: deadline, KeepAlive: -1}
	err = r.lab.Do(lab.Client, func() error {
		conn, err = dialer.DialContext(r.ctx, "tcp", r.Site.service().String())
		return err
	})
	return conn, err
}

// ask sends a request, and follows a few redirects. It returns how that failed, or "".
func (r *rig) ask(from netip.Addr, request string) string {
	for range maxRedirects {
		if failure := r.askOnce(from, request); failure != redirected {
			return failure
		}
	}
	return failureLoop
}

// askOnce sends a request on a new connection. It returns how that failed, redirected, or "".
func (r *rig) askOnce(from netip.Addr, request string) string {
	deadline := time.Now().Add(timeout)
	idle := time.Duration(r.idle.Load())

	conn, err := r.dial(from, deadline)
	if err != nil {
		return "connect " + reason(err)
	}
	defer conn.Close()

	r.pause(idle)
	if err := conn.SetDeadline(deadline.Add(idle)); err != nil {
		return reason(err)
	}
	if _, err := io.WriteString(conn, request); err != nil {
		return "send " + reason(err)
	}

	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return "answer " + reason(err)
	}
	if response.Header.Get("Location") != "" {
		return redirected
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Sprint("status ", response.StatusCode)
	}
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return "body " + reason(err)
	}

	return ""
}

func reason(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	if os.IsTimeout(err) {
		return "timeout"
	}

	return err.Error()
}
