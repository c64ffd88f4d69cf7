package front

import (
	"bufio"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// writers are the buffers for responses. Each is as large as a TLS record.
var writers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, 16<<10) }}

// toClient writes to the connection, within the request's timeout.
type toClient struct{ *request1 }

func (w toClient) Write(p []byte) (int, error) { return w.conn.write(p, w.timeout) }

func (c *conn) write(p []byte, timeout time.Duration) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(timeout)) // fails only where Write does
	defer c.allowKeyUpdate()

	return c.Write(p)
}

// writer returns the response's buffer, which is borrowed until the next Flush.
func (x *request1) writer() *bufio.Writer {
	if x.out == nil {
		x.out = writers.Get().(*bufio.Writer)
		x.out.Reset(toClient{x})
	}
	return x.out
}

func (x *request1) dropWriter() {
	if x.out != nil {
		writers.Put(x.out)
		x.out = nil
	}
}

func (x *request1) Flush() error {
	if x.begin(false) == nil && x.out != nil {
		x.err = x.out.Flush()
		x.dropWriter()
	}

	if x.err != nil {
		x.lifetime.cancel()
	}

	return x.err
}

// ReadFrom lets the kernel copy to a plain connection, from a socket or a file.
func (x *request1) ReadFrom(r io.Reader) (int64, error) {
	x.WriteHeader(http.StatusOK)

	// Only Write can add chunked encoding, or drop the body.
	if x.length < 0 || !x.hasBody() {
		return io.Copy(&x.exchange, r)
	}

	// More lets the header share a packet with the start of the body.
	if socket, ok := x.conn.Conn.(interface{ More(bool) }); ok {
		socket.More(true)
		_ = x.Flush() // the error is in x.err
		socket.More(false)
	}

	if err := x.Flush(); err != nil {
		return 0, err
	}

	_ = x.conn.SetWriteDeadline(time.Now().Add(x.timeout))
	n, err := x.conn.readFrom(r)
	x.written += n

	return n, err
}

func (c *conn) readFrom(r io.Reader) (int64, error) {
	if socket, ok := c.Conn.(io.ReaderFrom); ok {
		return socket.ReadFrom(r)
	}
	return io.Copy(c.Conn, r)
}

func (x *request1) sendInterim(status int) {
	x.mu.Lock()
	defer x.mu.Unlock()

	head := x.appendHead(nil, status)
	head = append(head, "\r\n"...)
	_, _ = toClient{x}.Write(head) // the final response fails too
}

func (x *request1) sendHeader(bool) error {
	// "100 Continue" must not follow the final header. An unread body ends the connection.
	x.mu.Lock()
	x.mayContinue = false
	x.lingers = x.lingers || !x.bodyEnded
	x.mu.Unlock()

	// HTTP/1.0 has no chunks, so there a body of unknown length ends with the connection.
	isHTTP10 := x.request.Version == message.HTTP10
	unknownLength := x.length < 0 && x.hasBody()
	endsByClose := unknownLength && isHTTP10

	x.chunked = unknownLength && !isHTTP10
	x.closeAfter = x.closeAfter ||
		x.lingers ||
		endsByClose ||
		x.conn.server.stopping.Load() ||
		x.header.HasToken("Connection", "close")

	out := x.writer()
	b := x.appendHead(out.AvailableBuffer(), x.status)
	if x.chunked {
		b = append(b, "Transfer-Encoding: chunked\r\n"...)
	}
	if x.closeAfter {
		b = append(b, "Connection: close\r\n"...)
	} else if isHTTP10 && !x.header.Has("Connection") {
		b = append(b, "Connection: keep-alive\r\n"...)
	}

	_, err := out.Write(append(b, "\r\n"...))
	return err
}

// appendHead appends the status line and the header's fields, without the empty line that ends them.
func (x *request1) appendHead(b []byte, status int) []byte {
	if x.request.Version == message.HTTP10 {
		b = append(b, "HTTP/1.0 "...)
	} else {
		b = append(b, "HTTP/1.1 "...)
	}

	b = strconv.AppendInt(b, int64(status), 10)
	b = append(b, ' ')
	b = append(b, x.reason.For(status)...)
	b = append(b, "\r\n"...)

	for i := range x.header {
		f := &x.header[i]
		switch {
		case f.Name == "Transfer-Encoding",
			f.Name == "Connection" && x.closeAfter:
		// sendHeader writes these fields itself.
		case f.Name == "Content-Length" && !message.HasBody(status),
			f.Name == "Content-Type" && status == http.StatusNotModified:
		// There is no body for these fields to describe.
		default:
			b = appendField(b, f)
		}
	}

	return b
}

// spelled returns a field's name for HTTP/1. The names that net/http and simple clients look for
// are always in canonical form, as nginx sends them.
func spelled(f *message.Field) string {
	switch f.Name {
	case "Content-Length", "Content-Type", "Content-Encoding", "Date",
		"Trailer", "Connection", "Upgrade", "Transfer-Encoding":
		return f.Name
	}
	return f.Spelled()
}

var withoutLineEnds = strings.NewReplacer("\r", " ", "\n", " ")

func appendField(b []byte, f *message.Field) []byte {
	// A line end in the value would start another field.
	value := f.Value
	if !message.IsValue(value) {
		value = withoutLineEnds.Replace(value)
	}

	b = append(b, spelled(f)...)
	b = append(b, ": "...)
	b = append(b, message.Trim(value)...)
	return append(b, "\r\n"...)
}

func (x *request1) sendBody(p []byte, _ bool) error {
	// The writer remembers its first error, so only the last write is checked.
	out := x.writer()
	if x.chunked {
		size := strconv.AppendInt(out.AvailableBuffer(), int64(len(p)), 16)
		_, _ = out.Write(append(size, "\r\n"...))
	}

	_, err := out.Write(p)
	if x.chunked {
		_, err = out.WriteString("\r\n")
	}

	return err
}

func (x *request1) sendTrailer() error {
	if !x.chunked {
		return nil
	}

	b := append(x.writer().AvailableBuffer(), "0\r\n"...)
	for i := range x.trailer {
		b = appendField(b, &x.trailer[i])
	}

	_, err := x.out.Write(append(b, "\r\n"...))
	return err
}
