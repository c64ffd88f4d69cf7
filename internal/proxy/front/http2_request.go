package front

import (
	"cmp"
	"net/http"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A headerBlock is the fields that are being decoded, with their names as they came.
type headerBlock struct {
	fields      *message.Header
	size, limit int // in bytes, as HPACK counts them
}

func (b *headerBlock) tooLarge() bool { return b.size > b.limit }

func (c *session) addField(f hpack.HeaderField) {
	b := &c.block
	b.size += int(f.Size())
	if len(*b.fields) == maxFields {
		b.size = b.limit + 1
	}

	if b.tooLarge() {
		c.decoder.SetEmitEnabled(false)
	} else {
		b.fields.Add(f.Name, f.Value)
	}
}

// decode reads a whole block. Even one that is too large changes the decoder's table, but one of
// twice the limit ends the connection.
func (c *session) decode(first *http2.HeadersFrame, fields *message.Header) (continuations int, err error) {
	c.block.fields = fields
	c.block.size = 0
	c.decoder.SetEmitEnabled(true)

	fragment := first.HeaderBlockFragment()
	ended := first.HeadersEnded()
	if !ended {
		if err := c.setReadTimeout(c.server.settings.HeaderTimeout); err != nil {
			return 0, err
		}
	}

	for size := len(fragment); ; continuations++ {
		if size > 2*c.block.limit || continuations > allowedAtOnce {
			return 0, errFlood
		}

		if _, err := c.decoder.Write(fragment); err != nil || ended && c.decoder.Close() != nil {
			return 0, http2.ConnectionError(http2.ErrCodeCompression)
		}

		if ended {
			return continuations, nil
		}

		frame, err := c.framer.ReadFrame()
		if err != nil {
			return 0, err
		}

		next := frame.(*http2.ContinuationFrame) // the Framer lets no other through
		fragment = next.HeaderBlockFragment()
		ended = next.HeadersEnded()
		size += len(fragment)
	}
}

// readHeaders starts a request, or ends one with its trailers.
func (c *session) readHeaders(f *http2.HeadersFrame) error {
	s := c.newStream(f.StreamID)
	ended := f.StreamEnded()
	loops := f.HasPriority() && f.Priority.StreamDep == s.id
	continuations, err := c.decode(f, &s.request.Header)
	if err != nil {
		return err
	}
	s.tooLarge = c.block.tooLarge()
	isNew := s.id > c.lastID // which only this goroutine changes
	wellFormed := !loops && (s.tooLarge || !isNew || s.parseRequest(ended))

	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastID = max(c.lastID, s.id)
	switch earlier := c.streams[s.id]; {
	case s.id%2 == 0:
		return errProtocol
	case earlier != nil:
		if code := earlier.receiveTrailer(s, ended && wellFormed); code != http2.ErrCodeNo {
			return c.refuse(s.id, code)
		}
	case !isNew && s.id > c.lastReset:
		return errProtocol
	case !isNew || c.goingAway:
		continuations += 2
		c.drop(s.id, initialWindow)
		c.cancelDelayedReset(s.id)
	case !wellFormed:
		return c.refuse(s.id, http2.ErrCodeProtocol)
	case len(c.streams) == maxStreams || c.handlers == 2*maxStreams: // a reset does not end a handler at once
		return c.refuse(s.id, http2.ErrCodeRefusedStream)
	default:
		c.streams[s.id] = s
		s.window = c.streamWindow
		s.ended = ended
		c.handlers++
		c.server.dispatch(s)
	}
	return c.charge(continuations)
}

// parseRequest turns the decoded fields into a request. It reports whether that is well formed (RFC
// 9113, Sections 8.2 and 8.3).
func (s *stream) parseRequest(ended bool) bool {
	r := &s.request
	r.Proto = "HTTP/2.0"
	r.Version = message.HTTP2
	var scheme string
	pseudo, seen := 0, 0
	for ; pseudo < len(r.Header) && strings.HasPrefix(r.Header[pseudo].Name, ":"); pseudo++ {
		f := &r.Header[pseudo]
		bit := 0
		switch f.Name {
		case ":method":
			r.Method = f.Value
			bit = 1
		case ":scheme":
			scheme = f.Value
			bit = 2
		case ":authority":
			r.Host = f.Value
			bit = 4
		case ":path":
			r.Target = f.Value
			bit = 8
		}

		if bit == 0 || seen&bit != 0 || !message.IsValue(f.Value) {
			return false
		}

		seen |= bit
	}
	r.Header = append(r.Header[:0], r.Header[pseudo:]...)
	if !canonicalize(r.Header, &s.text) || r.Header.Count("Te") > 1 {
		return false
	}
	if r.Method == http.MethodConnect {
		if r.Target != "" || scheme != "" || r.Host == "" {
			return false
		}
		r.Target = r.Host
	} else if r.Method == "" || scheme != "https" && scheme != "http" || !isPath(r.Target) && r.Target != "*" {
		return false
	}
	r.Host = cmp.Or(r.Host, r.Header.Get("Host"))
	s.joinCookies()
	s.mayContinue = r.Header.HasToken("Expect", "100-continue")

	var err error
	r.ContentLength, err = r.Header.Length()
	if ended && r.ContentLength < 0 {
		r.ContentLength = 0
	} else if r.ContentLength != 0 {
		r.Body = s
	}
	s.expected = r.ContentLength
	trimValues(r.Header)
	return err == nil && (!ended || r.ContentLength == 0) && !strings.Contains(r.Host, "@")
}

// canonicalize converts the names to canonical form. It reports false for a field that HTTP/2 forbids.
func canonicalize(h message.Header, text *message.Text) bool {
	for i := range h {
		f := &h[i]
		name, ok := text.Canonical(f.Name)
		if !ok ||
			hasUpper(f.Name) ||
			!message.IsValue(f.Value) ||
			isConnectionHeader(name) ||
			name == "Te" && f.Value != "trailers" && f.Value != "" {
			return false
		}

		f.Name = name
	}

	return true
}

// trimValues does what a server would, behind the guards.
func trimValues(h message.Header) {
	for i := range h {
		h[i].Value = message.Trim(h[i].Value)
	}
}

func hasUpper(name string) bool {
	for _, c := range []byte(name) {
		if c-'A' <= 'Z'-'A' {
			return true
		}
	}
	return false
}

func isConnectionHeader(name string) bool {
	return name == "Connection" ||
		name == "Keep-Alive" ||
		name == "Proxy-Connection" ||
		name == "Transfer-Encoding" ||
		name == "Upgrade"
}

// joinCookies puts together what the client has split for better compression.
func (s *stream) joinCookies() {
	parts := make([]string, 0, 32)
	for value := range s.request.Header.Values("Cookie") {
		parts = append(parts, "; ", value)
	}

	if len(parts) > 2 {
		s.request.Header.Set("Cookie", s.text.Concat(parts[1:]...))
	}
}
