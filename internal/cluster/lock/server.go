package lock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// DefaultSocket is where an agent offers locks.
	DefaultSocket = "/run/drover-locks.sock"
	// route takes a lock with POST, and lists them with GET.
	route = "/v1/locks"
	// heartbeatInterval is how often a holder is sent its lock's new expiry.
	heartbeatInterval = time.Second
	// releaseTimeout bounds the release of a lock whose holder has gone.
	releaseTimeout = 10 * time.Second
)

// A heartbeat is one line of the response to a holder. The first heartbeat grants the lock.
type heartbeat struct {
	Token int64 `json:"token"`
	// Until is in milliseconds of CLOCK_MONOTONIC, so a line that has waited in a buffer promises nothing.
	Until int64 `json:"until_monotonic_ms"`
}

// monotonic returns the time of CLOCK_MONOTONIC, which all processes of a machine share.
func monotonic() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // Linux always has this clock
	return time.Duration(now.Nano())
}

// Serve offers the manager's locks on a Unix socket until ctx ends. A lock belongs to the connection that requested it.
// The locks that are held at the end are left to expire, so that their holders have time to stop.
func Serve(ctx context.Context, l net.Listener, m *Manager, limits func() Limits) error {
	s := &server{manager: m, shutdown: ctx.Done()}

	mux := http.NewServeMux()
	mux.HandleFunc("POST "+route, s.acquire)
	mux.HandleFunc("GET "+route, s.list)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, http.StatusNotFound, "expected POST "+route+"?name=NAME, or GET "+route)
	})

	h := &http.Server{
		Handler:           limited(mux),
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       10 * time.Second,
		MaxHeaderBytes:    8 << 10,
		ConnContext:       withCaller,
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}
	stop := context.AfterFunc(ctx, func() { h.Close() })
	defer stop()

	if err := h.Serve(newLimiter(l, limits)); !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return nil
}

type server struct {
	manager  *Manager
	shutdown <-chan struct{} // closed when Serve's context ends
}

// refuse sends an error response, and closes the connection.
func refuse(w http.ResponseWriter, status int, message string) {
	w.Header().Set("Connection", "close")
	control.Answer(w, status, control.Refuse(status, message))
}

// fail sends an error of the Manager, with the status that a Client turns back into the error.
func fail(w http.ResponseWriter, err error) {
	status := http.StatusInternalServerError
	switch {
	case errors.Is(err, ErrBusy):
		status = http.StatusConflict
	case errors.Is(err, store.ErrUnavailable), errors.Is(err, context.Canceled):
		status = http.StatusServiceUnavailable
	}

	refuse(w, status, err.Error())
}

func (s *server) list(w http.ResponseWriter, r *http.Request) {
	holders, err := s.manager.List(r.Context())
	if err != nil {
		fail(w, err)
		return
	}

	control.Answer(w, http.StatusOK, holders)
}

// parseRequest reads the query. It refuses an unknown parameter, which may be a misspelt "wait".
func parseRequest(query string) (Request, error) {
	values, err := url.ParseQuery(query)
	if err != nil {
		return Request{}, fmt.Errorf("the query: %w", err)
	}

	r := Request{Wait: Forever}
	for key, list := range values {
		value := list[0]
		switch {
		case len(list) > 1:
			return r, fmt.Errorf("%q is given %d times: expected it once", key, len(list))
		case key == "name":
			r.Name = value
		case key == "program":
			r.Owner.Program = control.OneLine(value)
		case key == "shared":
			if r.Shared, err = strconv.ParseBool(value); err != nil {
				return r, fmt.Errorf("shared=%q: expected 1 or 0", value)
			}
		case key == "wait":
			if r.Wait, err = ParseSeconds(value); err != nil {
				return r, fmt.Errorf("wait: %w", err)
			}
		default:
			return r, fmt.Errorf("unknown parameter %q: expected name, shared, wait or program", key)
		}
	}

	return r, CheckName(r.Name)
}

// ParseSeconds parses a timeout as flock(1) takes it: seconds, with a fraction or without.
func ParseSeconds(text string) (time.Duration, error) {
	seconds, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(seconds) || seconds < 0 || seconds > math.MaxInt32 {
		return 0, fmt.Errorf("%q: expected seconds, such as 10 or 0.5", text)
	}
	return time.Duration(seconds * float64(time.Second)), nil
}

// acquire takes a lock for the caller, and holds the lock until the caller closes the connection.
func (s *server) acquire(w http.ResponseWriter, r *http.Request) {
	// net/http notices a closed connection only after the body has been read.
	if n, _ := io.CopyN(io.Discard, r.Body, 1); n > 0 {
		refuse(w, http.StatusBadRequest, "the request has a body: expected name, shared and wait in the query")
		return
	}

	request, err := parseRequest(r.URL.RawQuery)
	if err != nil {
		refuse(w, http.StatusBadRequest, err.Error())
		return
	}

	request.Owner = callerOf(r.Context()).owner(request.Owner.Program)

	l, err := s.manager.Acquire(r.Context(), request)
	if err != nil {
		fail(w, err)
		return
	}

	released := s.sendHeartbeats(w, r, l)
	if !released {
		// The holder may still be working, so no other process may get the lock before it expires.
		l.(*managerLock).Abandon()
		return
	}

	// The request's context has ended with the connection.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), releaseTimeout)
	defer cancel()

	_ = l.Release(ctx) // After an error, the lock expires.
}

// sendHeartbeats sends the holder a line each second. It returns true when the holder closes the connection, and false
// when the lock is lost or the server shuts down.
func (s *server) sendHeartbeats(w http.ResponseWriter, r *http.Request, l Lock) (released bool) {
	w.Header().Set("Content-Type", control.JobMedia)
	w.Header().Set("Connection", "close")

	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()

	// Watching for a loss costs requests to the store. It begins at the first tick, so a short lock does without it.
	var lost <-chan struct{}
	for {
		// A holder need not read the heartbeats, and a blocked write would hide the loss of the lock.
		if !callerOf(r.Context()).hasBacklog() {
			writeHeartbeat(w, l)
		}

		select {
		case <-ticker.C:
			lost = l.Lost()
		case <-lost:
			return false
		case <-r.Context().Done():
			// A shutdown ends the request's context too.
			return !s.isShuttingDown()
		}
	}
}

// writeHeartbeat sends the lock's token and expiry. It ignores errors, because they end the request's context.
func writeHeartbeat(w http.ResponseWriter, l Lock) {
	// The clocks are read in this order so that a pause between the two reads makes the expiry earlier, never later.
	now := monotonic()
	until := now + time.Until(l.Until())

	_ = json.NewEncoder(w).Encode(heartbeat{Token: l.Token(), Until: until.Milliseconds()})
	_ = http.NewResponseController(w).Flush()
}

func (s *server) isShuttingDown() bool {
	select {
	case <-s.shutdown:
		return true
	default:
		return false
	}
}
