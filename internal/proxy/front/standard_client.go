package front

import (
	"cmp"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// unreadBodyTimeout is how long net/http may wait for the rest of a body that was not read.
const unreadBodyTimeout = 2 * time.Second

// A standardClient is a message.Client on net/http, and the request's body.
type standardClient struct {
	w         http.ResponseWriter
	r         *http.Request
	control   *http.ResponseController
	header    message.Header
	timeout   time.Duration
	bodyEnded atomic.Bool // the whole request was read

	closeAfter bool // the connection ends after the response
	headerSent bool // net/http has the final header
	bodyUnread bool // an HTTP/1 response began before the request's body had ended
	hijacked   bool
}

func (c *standardClient) Header() *message.Header         { return &c.header }
func (c *standardClient) SetWriteTimeout(d time.Duration) { c.timeout = d }
func (c *standardClient) CloseAfter()                     { c.closeAfter = true }
func (c *standardClient) Trailer() message.Header         { return message.HeaderOf(c.r.Trailer) }

// SetReason does nothing, because net/http always sends its own text.
func (c *standardClient) SetReason(message.Reason) {}

func (c *standardClient) Read(p []byte) (int, error) {
	n, err := c.r.Body.Read(p)
	if err == io.EOF {
		c.bodyEnded.Store(true)
	} else if err == nil && c.r.ProtoMajor == 2 {
		c.SetReadDeadline(time.Time{}) // a stream's deadline also passes between two reads
	}

	return n, err
}

// SetReadDeadline does nothing after the body: net/http then watches the connection, and a deadline would end that.
func (c *standardClient) SetReadDeadline(t time.Time) {
	if !c.bodyEnded.Load() {
		_ = c.control.SetReadDeadline(t) // fails only where Read does
	}
}

// arm sets the deadline for the next write.
func (c *standardClient) arm() { _ = c.control.SetWriteDeadline(time.Now().Add(c.timeout)) }

// disarm clears the deadline after a write. In HTTP/2, it would reset the stream even while nothing is being sent.
func (c *standardClient) disarm() {
	if c.r.ProtoMajor == 2 {
		_ = c.control.SetWriteDeadline(time.Time{})
	}
}

func (c *standardClient) WriteHeader(status int) {
	if c.headerSent {
		return
	}

	h := c.w.Header()
	clear(h)

	// Without these entries, net/http would add values of its own.
	h["Content-Type"] = nil
	h["Date"] = nil

	// All fields of one name get the same spelling, or their values would lose their order.
	keys := make(map[string]string, len(c.header))
	for i := range c.header {
		f := &c.header[i]
		key := f.Name
		if c.r.ProtoMajor == 1 {
			key = cmp.Or(keys[f.Name], spelled(f))
			keys[f.Name] = key
		}

		h[key] = append(h[key], f.Value)
	}

	c.headerSent = status >= http.StatusOK
	if !c.headerSent {
		c.arm()
		defer c.disarm()
	} else if c.closeAfter {
		h.Set("Connection", "close") // HTTP/2 sends GOAWAY for it
	}

	// net/http would read the rest of the body first. Only MaxBytesReader makes it close the
	// connection gracefully instead.
	c.bodyUnread = c.headerSent && !c.bodyEnded.Load() && c.r.ProtoMajor == 1
	if c.bodyUnread {
		overLimit := http.MaxBytesReader(c.w, io.NopCloser(strings.NewReader(".")), 0)
		_, _ = overLimit.Read(make([]byte, 1))
	}

	c.w.WriteHeader(status)
}

func (c *standardClient) Write(p []byte) (int, error) {
	c.WriteHeader(http.StatusOK)

	c.arm()
	defer c.disarm()

	return c.w.Write(p)
}

func (c *standardClient) Flush() error {
	c.WriteHeader(http.StatusOK)

	c.arm()
	defer c.disarm()

	return c.control.Flush()
}

func (c *standardClient) SetTrailer(trailer message.Header) {
	// Without a flush, a short body would get a Content-Length, which rules out trailers.
	_ = c.Flush()

	for name, values := range trailer.Map() {
		delete(c.w.Header(), name)
		c.w.Header()[http.TrailerPrefix+name] = values
	}
}

// finish prepares for what net/http does after the handler: it sends the rest of the response, and
// reads the rest of the request.
func (c *standardClient) finish(socket net.Conn) {
	if c.hijacked {
		return
	}

	c.WriteHeader(http.StatusOK)
	c.arm()

	if c.bodyUnread {
		c.SetReadDeadline(time.Now().Add(unreadBodyTimeout))
		linger(socket)
	}
}

// A standardSocket is the client of an HTTP/1 request.
type standardSocket struct{ *standardClient }

func (c standardSocket) ReadFrom(r io.Reader) (int64, error) {
	if err := c.Flush(); err != nil {
		return 0, err
	}
	return io.Copy(c.w, r)
}

func (c standardSocket) Hijack() (net.Conn, []byte, error) {
	conn, buffered, err := c.control.Hijack()
	if err != nil {
		return nil, nil, err
	}

	c.hijacked = true
	early, _ := buffered.Peek(buffered.Reader.Buffered())
	return conn, early, nil
}
