package request

import (
	"context"
	"encoding/json"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
)

const (
	// Path is where a director posts a Request, at an agent or another director. It includes the protocol version. Both
	// sides ignore fields that they don't know.
	Path = "/v1/request"
	// Path2 is for the requests that a sender of version 1 would get wrong. That sender would accept any certificate.
	Path2 = "/v2/request"
	// MaxSize bounds a Request and a Result, in bytes.
	MaxSize = 16 << 10
	// mostAtOnce bounds the requests that one machine has under way.
	mostAtOnce = 64
)

// Path returns the oldest path that can take the request, so that a site keeps its checks during an upgrade.
func (q *Request) Path() string {
	if q.Scheme().IsHTTP() && !q.Verify {
		return Path
	}
	return Path2
}

// Serve has mux take requests. This machine sends only the requests that admit returns no error for, so that nobody can
// use the machine to reach other addresses.
func Serve(mux *http.ServeMux, admit func(*Request) error) {
	h := handler(admit, Send)
	mux.Handle("POST "+Path, h)
	mux.Handle("POST "+Path2, h)
}

func handler(admit func(*Request) error, send func(context.Context, *Request) Result) http.HandlerFunc {
	var running atomic.Int32
	return func(w http.ResponseWriter, r *http.Request) {
		var q Request
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, MaxSize)).Decode(&q)
		if err == nil {
			err = q.Compile()
		}
		if err == nil {
			err = admit(&q)
		}
		defer running.Add(-1)

		switch busy := running.Add(1) > mostAtOnce; {
		case err != nil:
			control.Answer(w, http.StatusOK, NotSent(err.Error()))
		case busy:
			control.Answer(w, http.StatusOK, NotSent("it has too many requests under way"))
		default:
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(q.ResultTimeout())) // fails only if the director has left
			control.Answer(w, http.StatusOK, send(context.WithoutCancel(r.Context()), &q))
		}
	}
}

// ResultTimeout returns how long a director waits for the result.
func (q *Request) ResultTimeout() time.Duration { return q.Limit() + q.Timeout + trust.Timeout }
