package engine

import (
	"bytes"
	"net/http"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A Recorder is a message.ResponseWriter that keeps the response.
type Recorder struct {
	Code    int
	Body    bytes.Buffer
	Trailer message.Header
	header  message.Header
}

// Header implements message.ResponseWriter.
func (r *Recorder) Header() *message.Header { return &r.header }

// WriteHeader implements message.ResponseWriter.
func (r *Recorder) WriteHeader(status int) {
	if r.Code == 0 {
		r.Code = status
		r.header = r.header.Clone()
	}
}

// Flush implements message.ResponseWriter.
func (r *Recorder) Flush() error { return nil }

// SetTrailer implements message.ResponseWriter.
func (r *Recorder) SetTrailer(h message.Header) { r.Trailer = h }

func (r *Recorder) Write(p []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.Body.Write(p)
}

// SetReason does nothing.
func (r *Recorder) SetReason(message.Reason) {}
