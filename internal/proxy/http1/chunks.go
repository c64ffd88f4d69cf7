package http1

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
)

// readChunks reads a chunked body (RFC 9112, Section 7.1). Once it has some bytes, it waits for no more.
func (c *Conn) readChunks(p []byte) (n int, err error) {
	b := &c.body
	for err == nil && (n == 0 || c.canGoOn()) {
		switch {
		case b.left > 0 && n == len(p):
			return n, nil
		case b.left > 0:
			var more int
			more, err = c.in.Read(p[n:][:min(int64(len(p)-n), b.left)])
			n, b.left = n+more, b.left-int64(more)
		case b.next == trailerSection:
			return n, c.readTrailer()
		default:
			err = c.readChunkLine()
		}
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// A chunkPart is what follows in a chunked body, once the data of the current chunk is read.
type chunkPart uint8

const (
	sizeLine chunkPart = iota
	endOfData
	trailerSection
)

// canGoOn reports whether the next step of readChunks needs only bytes that have arrived.
func (c *Conn) canGoOn() bool {
	arrived, _ := c.in.Peek(c.in.Buffered())
	switch {
	case c.body.left > 0:
		return len(arrived) > 0
	case c.body.next == trailerSection:
		return bytes.HasPrefix(arrived, []byte("\r\n"))
	}
	return bytes.IndexByte(arrived, '\n') >= 0
}

// readChunkLine reads the line before a chunk's data, or the empty one after it. It ignores extensions.
func (c *Conn) readChunkLine() error {
	b := &c.body
	raw, err := c.in.ReadSlice('\n')
	if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
		return err
	}
	line, ended := bytes.CutSuffix(raw, []byte("\r\n"))
	if ended && b.next == endOfData && len(line) == 0 {
		b.next = sizeLine
		return nil
	}
	digits, _, _ := bytes.Cut(line, []byte(";"))
	size, err := strconv.ParseUint(string(bytes.TrimRight(digits, " \t")), 16, 63)
	if err != nil || !ended || b.next == endOfData || bytes.IndexByte(line, '\r') >= 0 {
		return fmt.Errorf("bad line in a chunked body: %.40q", raw)
	}
	if b.left, b.next = int64(size), endOfData; size == 0 {
		b.next = trailerSection
	}
	return nil
}
