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

// A writer holds as much as a TLS record.
var writers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, 16<<10) }}

// toClient writes to the connection, within the request's timeout.
type toClient struct{ *request1 }

func (w toClient) Write(p []byte) (int, error) { return w.conn.write(p, w.timeout) }

func (c *conn) write(p []byte, timeout time.Duration) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(timeout)) // fails only where Write does
	defer c.allowKeyUpdate()
	return c.Write(p)
}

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
	if x.length < 0 || !x.hasBody() {
		return io.Copy(&x.exchange, r)
	}

	if socket, ok := x.conn.Conn.(interface{ More(bool) }); ok { // the header shares a packet with what follows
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
	_, _ = toClient{x}.Write(append(x.appendHead(nil, status), "\r\n"...)) // the final response fails too
}

func (x *request1) sendHeader(bool) error {
	x.mu.Lock()
	x.mayContinue = false
	x.lingers = x.lingers || !x.bodyEnded
	x.mu.Unlock()
	old, unsized := x.request.Version == message.HTTP10, x.length < 0 && x.hasBody()
	x.chunked = unsized && !old
	x.closeAfter = x.closeAfter ||
		x.lingers ||
		unsized && old ||
		x.conn.server.stopping.Load() ||
		x.header.HasToken("Connection", "close")

	out := x.writer()
	b := x.appendHead(out.AvailableBuffer(), x.status)
	if x.chunked {
		b = append(b, "Transfer-Encoding: chunked\r\n"...)
	}
	if x.closeAfter {
		b = append(b, "Connection: close\r\n"...)
	} else if old && !x.header.Has("Connection") {
		b = append(b, "Connection: keep-alive\r\n"...)
	}
	_, err := out.Write(append(b, "\r\n"...))
	return err
}

func (x *request1) appendHead(b []byte, status int) []byte {
	b = append(b, "HTTP/1.1 "...)
	if x.request.Version == message.HTTP10 {
		b[len(b)-2] = '0'
	}

	b = append(append(append(strconv.AppendInt(b, int64(status), 10), ' '), http.StatusText(status)...), "\r\n"...)
	for i := range x.header {
		switch f := &x.header[i]; {
		case f.Name == "Transfer-Encoding", f.Name == "Connection" && x.closeAfter:
		case f.Name == "Content-Length" && !message.HasBody(status), f.Name == "Content-Type" && status == http.StatusNotModified:
		default:
			b = appendField(b, f)
		}
	}

	return b
}

// spelled returns a field's name for HTTP/1. Those that net/http and simple clients look for are
// canonical, as from nginx.
func spelled(f *message.Field) string {
	switch f.Name {
	case "Content-Length", "Content-Type", "Content-Encoding", "Date", "Trailer", "Connection", "Upgrade", "Transfer-Encoding":
		return f.Name
	}
	return f.Spelled()
}

var withoutLineEnds = strings.NewReplacer("\r", " ", "\n", " ")

func appendField(b []byte, f *message.Field) []byte {
	value := f.Value
	if !message.IsValue(value) {
		value = withoutLineEnds.Replace(value)
	}
	return append(append(append(append(b, spelled(f)...), ": "...), message.Trim(value)...), "\r\n"...)
}

func (x *request1) sendBody(p []byte, _ bool) error {
	out := x.writer() // which remembers an error
	if x.chunked {
		_, _ = out.Write(append(strconv.AppendInt(out.AvailableBuffer(), int64(len(p)), 16), "\r\n"...))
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
