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

// addField receives each field from the decoder. Too many fields make a block too large, as too many bytes do.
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

// decode reads a whole header block. A block that is too large is decoded too, because it changes
// the decoder's table. A block above twice the limit ends the connection.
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

	size := len(fragment)
	for {
		if size > 2*c.block.limit || continuations > allowedAtOnce {
			return 0, errFlood
		}

		if _, err := c.decoder.Write(fragment); err != nil {
			return 0, errCompression
		}

		if ended {
			if err := c.decoder.Close(); err != nil {
				return 0, errCompression
			}
			return continuations, nil
		}

		frame, err := c.framer.ReadFrame()
		if err != nil {
			return 0, err
		}

		next := frame.(*http2.ContinuationFrame) // the Framer allows no other frame here
		fragment = next.HeaderBlockFragment()
		ended = next.HeadersEnded()
		size += len(fragment)
		continuations++
	}
}

// readHeaders starts a request, or ends one with its trailers.
func (c *session) readHeaders(f *http2.HeadersFrame) error {
	s := c.newStream(f.StreamID)
	ended := f.StreamEnded()
	dependsOnItself := f.HasPriority() && f.Priority.StreamDep == s.id

	// Each CONTINUATION frame costs a token.
	cost, err := c.decode(f, &s.request.Header)
	if err != nil {
		return err
	}

	s.tooLarge = c.block.tooLarge()
	isNew := s.id > c.lastID // only this goroutine changes lastID, so it needs no lock

	// Trailers are checked by receiveTrailer, and a request that is too large gets status 431.
	wellFormed := !dependsOnItself
	if wellFormed && isNew && !s.tooLarge {
		wellFormed = s.parseRequest(ended)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.lastID = max(c.lastID, s.id)
	earlier := c.streams[s.id]

	switch {
	case s.id%2 == 0:
		// A client's streams have odd IDs.
		return errProtocol

	case earlier != nil:
		if code := earlier.receiveTrailer(s, ended && wellFormed); code != http2.ErrCodeNo {
			return c.refuse(s.id, code)
		}

	case !isNew && s.id > c.lastReset:
		// The stream is closed, and not by a reset of ours.
		return errProtocol

	case !isNew || c.goingAway:
		// The client may have sent the block before it learned of our reset or GOAWAY.
		cost += 2
		c.drop(s.id, initialWindow)
		c.cancelDelayedReset(s.id)

	case !wellFormed:
		return c.refuse(s.id, http2.ErrCodeProtocol)

	case len(c.streams) == maxStreams || c.handlers == 2*maxStreams:
		// Handlers have a limit of their own, because a reset does not end a handler at once.
		return c.refuse(s.id, http2.ErrCodeRefusedStream)

	default:
		c.streams[s.id] = s
		s.window = c.streamWindow
		s.ended = ended

		c.handlers++
		c.server.dispatch(s)
	}

	return c.charge(cost)
}

// parseRequest turns the decoded fields into a request. It reports whether the request is well
// formed (RFC 9113, Sections 8.2 and 8.3).
func (s *stream) parseRequest(ended bool) bool {
	r := &s.request
	r.Proto = "HTTP/2.0"
	r.Version = message.HTTP2

	scheme, ok := takePseudoHeaders(r)
	if !ok {
		return false
	}

	if !canonicalize(r.Header, &s.text) || r.Header.Count("Te") > 1 {
		return false
	}

	if !validPseudoHeaders(r, scheme) {
		return false
	}

	if r.Method == http.MethodConnect {
		r.Target = r.Host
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

	bodyMissing := ended && r.ContentLength != 0
	return err == nil && !bodyMissing && !strings.Contains(r.Host, "@")
}

// takePseudoHeaders moves the leading pseudo-headers from r.Header into the fields of r. It reports
// false if a pseudo-header is unknown or repeated, or has an invalid value.
func takePseudoHeaders(r *message.Request) (scheme string, ok bool) {
	const (
		methodBit = 1 << iota
		schemeBit
		authorityBit
		pathBit
	)

	var count, seen int
	for count < len(r.Header) && strings.HasPrefix(r.Header[count].Name, ":") {
		f := &r.Header[count]

		var bit int
		switch f.Name {
		case ":method":
			r.Method = f.Value
			bit = methodBit
		case ":scheme":
			scheme = f.Value
			bit = schemeBit
		case ":authority":
			r.Host = f.Value
			bit = authorityBit
		case ":path":
			r.Target = f.Value
			bit = pathBit
		default:
			return "", false
		}

		if seen&bit != 0 || !message.IsValue(f.Value) {
			return "", false
		}

		seen |= bit
		count++
	}

	r.Header = append(r.Header[:0], r.Header[count:]...)
	return scheme, true
}

// validPseudoHeaders reports whether a request has the pseudo-headers that its method needs.
func validPseudoHeaders(r *message.Request, scheme string) bool {
	if r.Method == http.MethodConnect {
		return r.Target == "" && scheme == "" && r.Host != ""
	}

	knownScheme := scheme == "https" || scheme == "http"
	return r.Method != "" && knownScheme && (isPath(r.Target) || r.Target == "*")
}

// canonicalize converts the names to canonical form. It reports false for a field that HTTP/2 forbids.
func canonicalize(h message.Header, text *message.Text) bool {
	for i := range h {
		f := &h[i]
		name, ok := text.Canonical(f.Name)
		if !ok || hasUpper(f.Name) || !message.IsValue(f.Value) {
			return false
		}

		forbiddenTE := name == "Te" && f.Value != "trailers" && f.Value != ""
		if forbiddenTE || isConnectionHeader(name) {
			return false
		}

		f.Name = name
	}

	return true
}

// trimValues removes the blanks around each value. A server would remove them too, and the guards
// must see the same values as the server.
func trimValues(h message.Header) {
	for i := range h {
		h[i].Value = message.Trim(h[i].Value)
	}
}

func hasUpper(name string) bool {
	for _, c := range []byte(name) {
		if 'A' <= c && c <= 'Z' {
			return true
		}
	}
	return false
}

// isConnectionHeader reports whether a header is about an HTTP/1 connection, and so is forbidden in HTTP/2.
func isConnectionHeader(name string) bool {
	return name == "Connection" ||
		name == "Keep-Alive" ||
		name == "Proxy-Connection" ||
		name == "Transfer-Encoding" ||
		name == "Upgrade"
}

// joinCookies joins the Cookie fields, which a client may split for better compression.
func (s *stream) joinCookies() {
	parts := make([]string, 0, 32)
	for value := range s.request.Header.Values("Cookie") {
		parts = append(parts, "; ", value)
	}

	// Each field has added two parts, and the first separator is not needed.
	if len(parts) > 2 {
		s.request.Header.Set("Cookie", s.text.Concat(parts[1:]...))
	}
}
