package marked

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
)

// sharedBodies is the number of local files, and of the URLs that the cache keeps.
const sharedBodies = 64

// A mark describes one request. Clients and servers both derive it from the seed and the ID.
type mark struct {
	*kind
	id      int64
	pool    string
	body    int64 // the number of the response's body
	pauses  bool  // the client waits before it reads the body
	cancels bool
	// cancelAt is the share of the body after which a canceling client leaves, from 0 to 1.
	cancelAt float64
}

// The streams of random numbers that a number has.
const (
	forMark = iota
	forClient
	forUpload
	forDownload
)

func random(stream uint64, number int64) *rand.Rand {
	return rand.New(rand.NewPCG(*seed<<2|stream, uint64(number)))
}

func markOf(id int64) mark {
	r := random(forMark, id)
	m := mark{id: id, body: sharedBodies + id, cancels: r.IntN(20) == 0, cancelAt: r.Float64()}
	m.pauses = r.IntN(20) == 0

	allowed := clientOf(id).features
	for m.kind == nil || m.needs&^allowed != 0 {
		m.kind = &kinds[r.IntN(len(kinds))]
	}

	m.pool = m.pools[r.IntN(len(m.pools))]
	if m.shared {
		m.body = r.Int64N(sharedBodies)
	}

	return m
}

func (m mark) String() string   { return fmt.Sprintf("request %d (%s, %s)", m.id, m.name, m.pool) }
func (m mark) text() string     { return strconv.FormatInt(m.id, 10) }
func (m mark) upload() []byte   { return content(forUpload, m.id) }
func (m mark) download() []byte { return content(forDownload, m.body) }

// content returns a body whose lines have its number and their offsets. Most bodies are small, and some
// end near the size of a buffer.
func content(stream uint64, number int64) []byte {
	r := random(stream, number)

	size := 1 + r.IntN(2000)
	switch share := r.IntN(100); {
	case share < 1 || number == 0:
		size = 256<<10 + r.IntN(2<<20)
	case share < 10:
		size = 1 + r.IntN(200<<10)
	case share < 20:
		size = 4<<10<<r.IntN(5) + r.IntN(5) - 2
	}

	line := fmt.Sprintf(" is the offset of this line in the body %d of stream %d\n", number, stream)
	body := make([]byte, 0, size+2*len(line))
	for len(body) < size {
		body = strconv.AppendInt(body, int64(len(body)), 10)
		body = append(body, line...)
	}

	return body[:size]
}

// compare describes the first difference between two bodies.
func compare(got, want []byte) error {
	if bytes.Equal(got, want) {
		return nil
	}

	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}

	return fmt.Errorf("got %d bytes, want %d; at %d, got %.80q, want %.80q", len(got), len(want), at, got[at:], want[at:])
}
