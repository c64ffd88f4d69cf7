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
	// maxCollected is how many bytes of a body must arrive before a server is picked, so that a slow
	// client occupies none of the server's workers.
	maxCollected = 64 << 10

	// spoolAbove is the size above which a buffered body counts against the proxy's buffers. A small
	// form thus gets through even when the buffers are full.
	spoolAbove = 16 << 10
)

var errNoBuffer = errors.New("buffer the request's body")

var collectBuffers = sync.Pool{New: func() any { return new([]byte) }}

// buffered reports whether the server gets the body only when it is whole. FastCGI needs the length first.
func (b *requestBody) buffered() bool {
	if b.duplex {
		return false
	}

	return isOn(b.x.transfer().BufferRequests) || b.x.attempt.pool.Protocol == model.FCGI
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
		if err := b.fill(spoolAbove); err != nil {
			return err
		}

		if b.spooled == nil {
			// A small body stays in collected.
			if b.ended {
				return nil
			}
			b.spooled = store.Request()
		}

		if _, err := b.spooled.Write(b.collected); err != nil {
			// A body that could never fit is the client's fault, and not the proxy's.
			if store.CheckRequest(b.size) == nil {
				b.x.handler.bufferFault.set(err)
			}
			return b.refuse(err)
		}

		b.collected = b.collected[:0]
	}

	return nil
}

// fill reads until the body ends or collected has more than size bytes. The memory grows with what
// arrives, not with what the client announces.
func (b *requestBody) fill(size int) error {
	for !b.ended && len(b.collected) <= size {
		if have := len(b.collected); have == cap(b.collected) {
			capacity := min(max(4*have, 1<<10+1), size+1)
			b.collected = append(make([]byte, 0, capacity), b.collected...)
		}

		n, err := b.Read(b.collected[len(b.collected):cap(b.collected)])
		b.collected = b.collected[:len(b.collected)+n]
		if err != nil && err != io.EOF {
			return err
		}
	}

	return nil
}

// refuse records that the body can't be buffered.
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
