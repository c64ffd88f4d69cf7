package monitor

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

const eventStream = "text/event-stream"

// writeTimeout is the timeout for writing one message of the stream to an API client. A slower client is disconnected.
const writeTimeout = time.Minute

// A StreamQuery holds the query parameters of GET /v1/stream, which sends status, traffic and events as they change.
type StreamQuery struct {
	Limit uint32 `json:"limit,omitempty" jsonschema:"example=1"` // end after so many messages; default: never
}

// A Message is the data of a server-sent event. An event of type "snapshot" carries the whole view,
// and one of type "update" carries a patch to the previous view.
type Message struct {
	View *View `json:"view,omitempty"`
	// Patch is a JSON merge patch (RFC 7396) for the view, with one addition: an object patches an array by index.
	Patch map[string]any `json:"patch,omitzero"`
	// Events has the last 100 in a snapshot, and the new ones in an update.
	Events []status.Event `json:"events,omitempty"`
}

func (m *Monitor) stream(w http.ResponseWriter, r *http.Request, q StreamQuery) error {
	if !m.feed.join() {
		return control.Refuse(http.StatusTooManyRequests, fmt.Sprintf("the stream has its limit of %d readers: close one, and try again", mostReaders))
	}

	defer m.feed.leave()

	w.Header().Set("Content-Type", eventStream)
	w.Header().Set("Cache-Control", "no-store")

	if r.Method == http.MethodHead {
		return nil
	}

	compress := q.Limit == 0 && acceptsGzip(r) // a gzip stream that ends needs a checksum for each reader
	if compress {
		w.Header().Set("Content-Encoding", "gzip")
		_, _ = io.WriteString(w, gzipHeader) // the next write fails too
	}

	var seq uint64
	for sent := uint32(0); q.Limit == 0 || sent < q.Limit; sent++ {
		var message *encoded
		message, seq = m.feed.next(r.Context(), seq)
		if message == nil {
			break
		}

		text := message.plain
		if compress {
			text = message.deflated
		}
		if send(w, text()) != nil { // the reader has gone
			break
		}
	}

	return nil
}

func send(w http.ResponseWriter, text []byte) error {
	c := http.NewResponseController(w)
	_ = c.SetWriteDeadline(time.Now().Add(writeTimeout)) // not every writer has deadlines
	if _, err := w.Write(text); err != nil {
		return err
	}
	return c.Flush()
}

func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		if strings.TrimSpace(coding) == "gzip" {
			return true
		}
	}
	return false
}

// gzipHeader begins a reader's gzip stream. It has no file name, no time and no options (RFC 1952, Section 2.3).
const gzipHeader = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"

// An encoded is a server-sent event in plain and in compressed form. Each form is computed once, when the first reader
// needs it.
type encoded struct{ plain, deflated func() []byte }

func encode(name string, m *Message) *encoded {
	plain := sync.OnceValue(func() []byte {
		data, err := json.Marshal(m)
		if err != nil { // a part's status is no JSON
			name = "error"
			data, _ = json.Marshal(control.Refuse(http.StatusInternalServerError, err.Error()))
		}
		return slices.Concat([]byte("event: "+name+"\ndata: "), data, []byte("\n\n"))
	})

	return &encoded{plain, sync.OnceValue(func() []byte { return deflate(plain()) })}
}

// compressors are reused: each has a megabyte of tables.
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	return w
}}

// deflate compresses text into DEFLATE blocks that are not final and refer to no earlier data, so they can be appended
// to any reader's gzip stream.
func deflate(text []byte) []byte {
	var out bytes.Buffer
	w := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)

	w.Reset(&out)
	_, _ = w.Write(text) // a buffer takes everything
	_ = w.Flush()

	return out.Bytes()
}
