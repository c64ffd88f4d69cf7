package request

import (
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
)

const (
	// Path is where a director posts a Request, at an agent or another director. It includes the protocol version. Both
	// sides ignore fields that they don't know.
	Path = "/v1/request"
	// MaxSize bounds a Request and a Result, in bytes.
	MaxSize = 16 << 10
	// mostAtOnce bounds the requests that one machine has under way.
	mostAtOnce = 64
)

// Handler returns the handler for Path. It calls send only for an address that admit returns no error for, so that
// nobody can use the machine to reach other addresses.
func Handler(admit func(netip.AddrPort) error, send func(context.Context, *Request) Result) http.HandlerFunc {
	var running atomic.Int32
	return func(w http.ResponseWriter, r *http.Request) {
		var q Request
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, MaxSize)).Decode(&q)
		if err == nil {
			err = q.Compile()
		}
		if err == nil {
			err = admit(q.To)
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
