package store

import (
	"context"
	"io"
	"net/http"
	"time"
)

// A stallGuard ends requests that make no progress. TCP never would: the peer of a stalled transfer
// still answers keepalives.
type stallGuard struct {
	http.RoundTripper
	timeouts
}

func (g stallGuard) RoundTrip(request *http.Request) (*http.Response, error) {
	limit := g.stall
	if request.Method == http.MethodPost { // the service joins the parts of an upload
		limit = g.flush
	}

	ctx, cancel := context.WithCancelCause(request.Context())
	stalled := func() { cancel(errStalled(limit)) }

	// The kernel still holds the end of an upload when we have written it, so the answer gets more time.
	sending := time.AfterFunc(2*limit, stalled)
	defer sending.Stop()

	request = request.WithContext(ctx)
	if request.Body != nil && request.Body != http.NoBody {
		request.Body = sentBody{request.Body, func() { sending.Reset(2 * limit) }}
	}

	response, err := g.RoundTripper.RoundTrip(request)
	if err != nil {
		cancel(nil)
		return nil, err
	}

	receiving := time.AfterFunc(limit, stalled)
	receiving.Stop()
	response.Body = receivedBody{response.Body, receiving, limit, cancel}

	return response, nil
}

// A sentBody is a request body that calls progress before each read.
type sentBody struct {
	io.ReadCloser
	progress func()
}

func (b sentBody) Read(p []byte) (int, error) {
	b.progress()
	return b.ReadCloser.Read(p)
}

// A receivedBody runs its timer only during a read: a slow consumer is no stall.
type receivedBody struct {
	io.ReadCloser
	timer  *time.Timer
	limit  time.Duration
	cancel context.CancelCauseFunc
}

func (b receivedBody) Read(p []byte) (int, error) {
	b.timer.Reset(b.limit)
	defer b.timer.Stop()

	n, err := b.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = temporaryError{err}
	}

	return n, err
}

func (b receivedBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
