package kubernetes

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/fetch"
)

const (
	maxEvent  = 4 << 20 // bytes; etcd stores objects of up to 1.5 MiB
	maxQueued = 16      // events
)

// An event is a line of a watch.
type event struct {
	Type   string
	Object json.RawMessage

	err error // instead: why the watch has broken
}

// watch sends the endpoints of svc, and again after each change. It returns nil if the server ends
// the watch, or no longer has its version.
func (r *Registry) watch(ctx context.Context, client *fetch.Client, address string, svc *service, send func(discovery.Listing)) (err error) {
	// HTTP/2's pings notice a frozen server sooner. This limit is for HTTP/1.1.
	ctx, cancel := context.WithTimeout(ctx, r.watchFor+r.timeout)
	defer cancel()

	response, err := client.Open(ctx, fmt.Sprintf("%s&watch=true&timeoutSeconds=%.0f", address, r.watchFor.Seconds()), nil)
	listing := svc.listing()
	if err = unlessGone(err); err != nil {
		listing.Err = err // a list that can't be watched must not look healthy between two attempts
	}

	send(listing)
	if response == nil {
		return err
	}

	events := make(chan event, maxQueued)
	go read(response.Body, events)
	defer func() {
		cancel()
		for range events { // until read has ended
		}
	}()

	for e := range events {
		err := svc.apply(e)
		for n := len(events); n > 0 && err == nil; n-- { // what has come during the last send makes one listing
			err = svc.apply(<-events)
		}
		if err != nil {
			return unlessGone(err)
		}

		send(svc.listing())
	}

	return nil
}

func unlessGone(err error) error {
	if e, ok := errors.AsType[*fetch.StatusError](err); ok && e.Code == http.StatusGone {
		return nil
	}
	return err
}

// read passes the events of a watch on. At its end, it closes body and events.
func read(body io.ReadCloser, events chan<- event) {
	defer close(events)
	defer body.Close()

	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxEvent)

	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			e.err = errors.New("expected an event in JSON")
		} else {
			e.err = discovery.CheckJSON(lines.Bytes())
		}

		events <- e
	}

	if err := lines.Err(); errors.Is(err, context.DeadlineExceeded) {
		events <- event{err: errors.New("the server does not answer in time")}
	} else if err != nil {
		events <- event{err: err}
	}
}

// apply changes the slices by an event, or returns the error that it reports.
func (s *service) apply(e event) error {
	if e.err != nil {
		return e.err
	}

	switch e.Type {
	case "ADDED", "MODIFIED":
		return s.put(e.Object)
	case "DELETED":
		s.delete(e.Object)
	case "ERROR":
		var status fetch.StatusError
		_ = json.Unmarshal(e.Object, &status) // without a code it is still an error
		return &status
	default:
		return fmt.Errorf("unexpected event %.32q", e.Type)
	}

	return nil
}
