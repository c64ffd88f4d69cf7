package forward

import (
	"net/http"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// grpcDeadlineExceeded is the status code DEADLINE_EXCEEDED.
const grpcDeadlineExceeded = "4"

// grpcUnits are the last letters of the header grpc-timeout.
var grpcUnits = map[byte]time.Duration{
	'H': time.Hour,
	'M': time.Minute,
	'S': time.Second,
	'm': time.Millisecond,
	'u': time.Microsecond,
	'n': time.Nanosecond,
}

// callExpired reports whether a gRPC call has reached a server, and its deadline has passed. Both the
// client and the server then reset the stream, and either may be first.
func (x *exchange) callExpired() bool {
	if !x.in.duplex || x.attempt.server == nil || x.attempt.outcome == upstream.Refused {
		return false
	}

	text := x.Request.Header.Get("Grpc-Timeout")
	if text == "" {
		return false
	}

	last := len(text) - 1
	unit, known := grpcUnits[text[last]]
	count, err := strconv.ParseUint(text[:last], 10, 32)

	return known && err == nil && uint64(time.Since(x.Start)/unit) >= count
}

// answerExpiredCall ends a call as its client would. Status 502 would mean UNAVAILABLE, which invites a retry.
func (x *exchange) answerExpiredCall() {
	w := x.attempt.w
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Status", grpcDeadlineExceeded)
	w.WriteHeader(http.StatusOK)

	x.Status = StatusClientLeft
}
