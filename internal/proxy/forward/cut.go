package forward

import (
	"errors"
	"os"
)

// expectsCut reports whether a response that breaks off with err says nothing against the site.
func (x *exchange) expectsCut(err error) bool {
	_, bodyErr := x.in.state()
	if bodyErr != nil || x.callExpired() {
		return true
	}

	// A body without a length may be a stream of events, which the timeout ends whenever it falls silent.
	return x.attempt.openEnded && errors.Is(err, os.ErrDeadlineExceeded)
}
