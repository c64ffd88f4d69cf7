package forward

import (
	"errors"
	"net/textproto"
	"sync"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// maxInterim limits the 1xx responses to one request.
const maxInterim = 1000

var errInterim = errors.New("too many 1xx responses")

// An interimRelay passes on 1xx responses from the Transport's goroutine, while the handler waits in RoundTrip.
type interimRelay struct {
	mu    sync.Mutex // guards the fields below
	x     *exchange  // nil once RoundTrip has returned
	count int
}

func (r *interimRelay) pass(status int, header textproto.MIMEHeader) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.count++
	if r.count >= maxInterim {
		return errInterim
	}

	if r.x != nil && r.x.direct() {
		h := r.x.out.Header()
		*h = append(*h, message.HeaderOf(header)...)
		r.x.out.interim(status)
		h.Reset()
	}

	return nil
}

func (r *interimRelay) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.x = nil
}
