package forward

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

const (
	// maxCollected bytes of any body arrive before a server is picked, so that a slow client holds none of its workers.
	maxCollected = 64 << 10
	// spoolAbove is the size above which a buffered body counts against the proxy's buffers. A form
	// gets through when they are full.
	spoolAbove = 16 << 10
)

var errNoBuffer = errors.New("buffer the request's body")

var collectBuffers = sync.Pool{New: func() any { return new([]byte) }}

// buffered reports whether the server gets the body only when it is whole. FastCGI needs the length first.
func (b *requestBody) buffered() bool {
	on := b.x.transfer().BufferRequests
	return !b.duplex && (on != nil && *on || b.x.attempt.pool.Protocol == model.FCGI)
}

// collect reads what must arrive before a server is picked.
func (b *requestBody) collect() error {
	if ended, err := b.state(); ended || err != nil || b.streamed {
		return err
	}

	if b.pooled == nil {
		b.pooled = collectBuffers.Get().(*[]byte)
		b.collected = (*b.pooled)[:0]
	}

	if !b.buffered() {
		return b.fill(maxCollected)
	}

	store := &b.x.handler.buffers
	if err := store.CheckRequest(b.x.Request.ContentLength); err != nil {
		return b.refuse(err)
	}

	for !b.ended {
		if err := b.fill(spoolAbove); err != nil || b.ended && b.spooled == nil {
			return err
		}

		if b.spooled == nil {
			b.spooled = store.Request()
		}

		if _, err := b.spooled.Write(b.collected); err != nil {
			if store.CheckRequest(b.size) == nil { // else the client has sent too much
				b.x.handler.bufferFault.set(err)
			}
			return b.refuse(err)
		}

		b.collected = b.collected[:0]
	}

	return nil
}

// fill reads until collected has more than size bytes. It grows with what arrives, not with what the client announces.
func (b *requestBody) fill(size int) error {
	for !b.ended && len(b.collected) <= size {
		if have := len(b.collected); have == cap(b.collected) {
			b.collected = append(make([]byte, 0, min(max(4*have, 1<<10+1), size+1)), b.collected...)
		}

		n, err := b.Read(b.collected[len(b.collected):cap(b.collected)])
		b.collected = b.collected[:len(b.collected)+n]
		if err != nil && err != io.EOF {
			return err
		}
	}

	return nil
}

// refuse records that the body can't be kept.
func (b *requestBody) refuse(err error) error {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.err = fmt.Errorf("%w: %w", errNoBuffer, err)
	return b.err
}

// whole returns a new reader of a body that collect has read to its end, and the body's size.
func (b *requestBody) whole() (io.Reader, int64) {
	if b.spooled != nil {
		return io.NewSectionReader(b.spooled, 0, b.size), b.size
	}
	return bytes.NewReader(b.collected), int64(len(b.collected))
}

func (b *requestBody) release() {
	if b.spooled != nil {
		b.spooled.Close()
	}

	if b.pooled != nil {
		*b.pooled = b.collected
		collectBuffers.Put(b.pooled)
	}
}
