// Package fastcgi is a client for the Responder role of FastCGI 1.0, whose responses have the format
// of CGI (RFC 3875, Section 6).
package fastcgi

import (
	"bufio"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// The records: FastCGI Specification, Sections 3.3 and 8.
const (
	version    = 1
	requestID  = 1
	headerSize = 8
	maxContent = 1<<16 - 1

	typeBeginRequest = 1
	typeEndRequest   = 3
	typeParams       = 4
	typeStdin        = 5
	typeStdout       = 6
	typeStderr       = 7

	roleResponder = 1
)

// A Conn carries one request: Send, ReadResponse, Read, Release, Close. It is never kept, because
// an idle connection holds a PHP worker.
type Conn struct {
	conn                      net.Conn
	in                        *bufio.Reader
	readTimeout, writeTimeout time.Duration
	received                  atomic.Bool
	upload                    sync.WaitGroup
	sent                      atomic.Bool   // nothing reads the request's body any more
	drained                   chan struct{} // nil unless the script has gone on after its response

	header  [headerSize]byte // of the current record
	stdout  int              // bytes that are left of the current record's content
	padding int              // bytes after that content
	end     error            // why there is no more output; io.EOF after a complete request
	left    int64            // bytes of the body; negative if the script has stated no length
	stderr  []byte
}

var readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, 16<<10) }}

// NewConn takes over a connection. A read or write fails after its timeout without progress.
func NewConn(conn net.Conn, readTimeout, writeTimeout time.Duration) *Conn {
	c := &Conn{conn: conn, in: readers.Get().(*bufio.Reader), readTimeout: readTimeout, writeTimeout: writeTimeout}
	c.in.Reset(source{c})
	return c
}

// Received reports whether any byte has arrived.
func (c *Conn) Received() bool { return c.received.Load() }

// Uploading reports whether a script that is still running lacks a part of the request's body.
func (c *Conn) Uploading() bool { return c.end == nil && !c.sent.Load() }

// AwaitUpload waits until the request's body is sent, or can't be.
func (c *Conn) AwaitUpload() { c.upload.Wait() }

// Abort ends any read or write. Any goroutine may call it.
func (c *Conn) Abort() { c.conn.Close() }

// Release frees the worker once the whole response is read. A script that is still running gets one
// more timeout to end, because PHP would stop it at its next write to a closed connection.
func (c *Conn) Release() {
	if c.end != nil || !c.sent.Load() {
		c.Abort()
		return
	}

	c.drained = make(chan struct{})
	go func() {
		defer close(c.drained)
		defer c.Abort()
		defer time.AfterFunc(c.readTimeout, c.Abort).Stop()

		for c.advance(true) {
			_, c.end = c.in.Discard(c.stdout)
			c.stdout = 0
		}
	}()
}

// Close ends the request. After it, nothing reads the request's body. report gets the beginning of
// the script's error stream, if there is any; for a script that goes on, that is later and on
// another goroutine.
func (c *Conn) Close(report func(stderr []byte)) {
	if c.drained != nil {
		go func() {
			<-c.drained
			c.close(report)
		}()
		return
	}

	c.close(report)
}

func (c *Conn) close(report func([]byte)) {
	c.Abort()
	c.upload.Wait()
	c.in.Reset(nil)
	readers.Put(c.in)
	c.in = nil

	if len(c.stderr) > 0 {
		report(c.stderr)
	}
}

// source reads from the server, with the timeout.
type source struct{ *Conn }

func (s source) Read(p []byte) (int, error) {
	s.renew()
	n, err := s.conn.Read(p)
	if n > 0 {
		s.received.Store(true)
	}
	return n, err
}

func (c *Conn) renew() {
	_ = c.conn.SetReadDeadline(time.Now().Add(c.readTimeout)) // fails only where Read does
}
