package message

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strconv"
)

// A chunked body has the same limits as in net/http: on the bytes of one chunk line, and on the bytes of all chunk
// lines beyond what their data allows.
const (
	maxChunkLine = 4 << 10
	maxOverhead  = 16 << 10
)

// A Body reads the body of an HTTP/1 message.
type Body struct {
	In      *bufio.Reader
	Left    int64 // of the body or the chunk; -1 if the body ends with the connection
	Chunked bool
	Lenient bool // for a server's, which may have long chunk lines and large trailers

	next     chunkPart
	overhead int64
	trailer  Header
	err      error // after which no chunk can be trusted
}

// A chunkPart is what follows in a chunked body, once the data of the current chunk is read.
type chunkPart uint8

const (
	sizeLine chunkPart = iota
	endOfData
	trailerSection
	nothing
)

// BrokenBody returns a Body whose reads fail.
func BrokenBody(err error) Body { return Body{Left: -1, err: err} }

// Ended reports whether the whole body was read.
func (b *Body) Ended() bool { return b.Left == 0 && (!b.Chunked || b.next == nothing) }

// Trailer returns the trailers once the body has ended. They outlive the request.
func (b *Body) Trailer() Header { return b.trailer }

// Read returns io.EOF together with the last bytes where it can, and io.ErrUnexpectedEOF if the body is cut.
func (b *Body) Read(p []byte) (n int, err error) {
	switch {
	case b.Ended():
	case b.err != nil:
		err = b.err
	case b.Chunked:
		n, b.err = b.readChunks(p)
		err = b.err
	case b.Left > 0:
		n, err = b.readData(p)
	default:
		n, err = b.In.Read(p)
		if err == io.EOF {
			b.Left = 0
		}
	}

	if b.Ended() {
		return n, io.EOF
	} else if err == io.EOF {
		return n, io.ErrUnexpectedEOF
	}

	return n, err
}

func (b *Body) readData(p []byte) (int, error) {
	n, err := b.In.Read(p[:min(int64(len(p)), b.Left)])
	b.Left -= int64(n)
	return n, err
}

// readChunks reads a chunked body (RFC 9112, Section 7.1). Once it has some bytes, it waits for no more.
func (b *Body) readChunks(p []byte) (n int, err error) {
	for err == nil && (n == 0 || b.canGoOn()) {
		switch {
		case b.Left > 0 && n == len(p):
			return n, nil
		case b.Left > 0:
			var more int
			more, err = b.readData(p[n:])
			n += more
		case b.next == trailerSection:
			return n, b.readTrailer()
		default:
			err = b.readChunkLine()
		}
	}

	return n, err
}

// canGoOn reports whether the next step of readChunks needs only bytes that have arrived.
func (b *Body) canGoOn() bool {
	arrived, _ := b.In.Peek(b.In.Buffered())
	switch {
	case b.Left > 0:
		return len(arrived) > 0
	case b.next == trailerSection:
		return bytes.HasPrefix(arrived, []byte("\r\n"))
	}

	return bytes.IndexByte(arrived, '\n') >= 0
}

// readChunkLine reads the line before a chunk's data, or the empty one after it. It ignores extensions.
func (b *Body) readChunkLine() error {
	raw, err := b.In.ReadSlice('\n')
	if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
		return err
	}

	line, ended := bytes.CutSuffix(raw, []byte("\r\n"))
	if !ended && b.Lenient && !bytes.ContainsRune(raw, ';') {
		// Only within an extension could a bare LF be meant as text.
		line, ended = bytes.CutSuffix(raw, []byte("\n"))
	}

	if ended && b.next == endOfData && len(line) == 0 {
		b.next = sizeLine
		return nil
	}

	digits, _, _ := bytes.Cut(bytes.TrimRight(line, " \t"), []byte(";"))
	if b.Lenient {
		digits = bytes.TrimRight(digits, " \t")
	}

	size, err := strconv.ParseUint(string(digits), 16, 63)

	// Extensions count for no limit on the body's size, so they must not be most of it.
	b.overhead = max(0, b.overhead+int64(len(raw))-16-2*int64(min(size, 1<<32)))

	overStrictLimits := len(digits) > 16 || b.overhead > maxOverhead // 16 hex digits make 64 bits.
	tooLong := len(raw) > maxChunkLine || !b.Lenient && overStrictLimits
	if err != nil || !ended || b.next == endOfData || bytes.IndexByte(line, '\r') >= 0 || tooLong {
		return malformed("bad line in a chunked body:", string(raw))
	}

	b.Left = int64(size)
	b.next = endOfData
	if size == 0 {
		b.next = trailerSection
	}

	return nil
}

func (b *Body) readTrailer() error {
	if end, _ := b.In.Peek(2); string(end) == "\r\n" {
		b.next = nothing
		_, err := b.In.Discard(2)
		return err
	}

	head := Head{In: b.In, Text: new(Text), Bytes: maxChunkLine, Lines: 500, Lenient: b.Lenient, needCRLF: !b.Lenient}
	if b.Lenient {
		head.Bytes = 256 << 10
	}

	var trailer Header
	err := head.Fields(&trailer)
	if err == nil {
		b.next = nothing
		b.trailer = trailer
	}

	return err
}
