package front_test

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/front"
	"github.com/drover-lvs/drover/internal/proxy/message"
)

// everyByte is the cut that splits a stream into single bytes.
const everyByte = 1<<16 - 1

// A request is what a handler got.
type request struct {
	Method, Target, Host, Proto, Body string
	Length                            int64
	End                               string // of the body: "well", "badly", or "" so far
	Header, Trailer                   http.Header
}

// A queue is a listener in memory. Closing the channel ends it.
type queue chan net.Conn

func (queue) Addr() net.Addr { return new(net.TCPAddr) }
func (queue) Close() error   { return nil }

func (q queue) Accept() (net.Conn, error) {
	if conn, ok := <-q; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// A tap keeps what is written, so a write never waits.
type tap struct {
	net.Conn
	out *bytes.Buffer
}

func (c tap) Write(p []byte) (int, error) { return c.out.Write(p) }

// A trial is an engine with one client, in a synctest bubble.
type trial struct {
	engine   front.Engine
	client   net.Conn
	out, log bytes.Buffer
	got      []*request
}

// start records the requests if open is nil.
func start(standard bool, open func(net.Conn) message.Handler) *trial {
	r := new(trial)
	if open == nil {
		open = func(net.Conn) message.Handler { return r }
	}

	s := front.Settings{Open: open, MaxHeader: 1 << 20, HeaderTimeout: time.Hour, IdleTimeout: time.Hour, Log: slog.New(slog.NewTextHandler(&r.log, nil))}
	r.engine = front.New(s)
	if standard {
		r.engine = front.NewStandard(s)
	}

	client, server := net.Pipe()
	l := make(queue, 1)
	l <- tap{server, &r.out}
	close(l)
	r.client = client
	r.engine.Start(l)

	return r
}

// send returns when the engine has done all that it can.
func (r *trial) send(text string, cut int) {
	for rest := []byte(text); len(rest) > 0; {
		n := len(rest)
		if cut == everyByte {
			n = 1
		} else if n == len(text) && 0 < cut && cut < n {
			n = cut
		}

		_, _ = r.client.Write(rest[:n]) // the engine may have closed
		rest = rest[n:]
	}

	synctest.Wait()
}

// end sends EOF. The bubble notices a goroutine that stays.
func (r *trial) end(t *testing.T) {
	begin := time.Now()
	r.client.Close()
	r.engine.Wait()
	r.engine.Close()
	synctest.Wait()
	if _, ours := r.engine.(*front.Server); ours && (r.log.Len() > 0 || time.Since(begin) > 0) {
		t.Errorf("ours ended %v after its client, with the log %q", time.Since(begin), &r.log)
	}
}

// Serve echoes the body. A target with "big" gets more than a window, and one with "flush" gets no length.
func (r *trial) Serve(w message.Client, q *message.Request) {
	got := &request{
		Method: strings.Clone(q.Method), Target: strings.Clone(q.Target), Host: strings.Clone(q.Host), Proto: strings.Clone(q.Proto),
		Length: q.ContentLength, Header: normal(q.Header),
	}

	r.got = append(r.got, got)
	end := "well"
	if q.Body != nil {
		body, err := io.ReadAll(q.Body)
		got.Body = string(body)
		if err != nil {
			end = "badly"
		} else if trailer := q.Body.Trailer(); len(trailer) > 0 {
			got.Trailer = normal(trailer)
		}
	}

	got.End = end
	w.Header().Add("Served", "yes")
	if strings.Contains(q.Target, "flush") && q.Version != message.HTTP10 {
		_ = w.Flush()
	}

	_, _ = io.WriteString(w, got.answer())
}

func (q *request) answer() string {
	if strings.Contains(q.Target, "big") && q.End == "well" {
		return strings.Repeat("x", 70_000)
	}
	return q.Body
}

// normal evens out the habits of net/http.
func normal(fields message.Header) http.Header {
	h := http.Header{}
	for _, f := range fields.Clone() {
		value := message.Trim(f.Value)
		switch f.Name { // a server trims it too
		case "Host": // is compared as the request's
		case "Trailer": // becomes a set of names
			for name := range (message.Header{f}).Tokens("Trailer") {
				h["Trailer"] = append(h["Trailer"], http.CanonicalHeaderKey(name))
			}
			slices.Sort(h["Trailer"])
			h["Trailer"] = slices.Compact(h["Trailer"])
		case "Transfer-Encoding": // is written anew
			h[f.Name] = append(h[f.Name], strings.ToLower(value))
		default:
			h[f.Name] = append(h[f.Name], value)
		}
	}

	if h["Trailer"] == nil {
		delete(h, "Trailer")
	}
	if h.Get("Pragma") == "no-cache" && h["Cache-Control"] == nil {
		h.Set("Cache-Control", "no-cache")
	}

	return h
}
