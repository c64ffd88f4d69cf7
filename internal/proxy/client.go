package proxy

import (
	"context"
	"errors"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// ErrNotRunning means that no proxy answers.
var ErrNotRunning = errors.New("no proxy is running in this network namespace: start one with drover proxy")

// A Client calls a proxy's API. Its methods return ErrNotRunning if the proxy is not running.
type Client struct {
	Name string
	*control.Client
}

// NewClient returns a client of the proxy with the given name and control socket.
func NewClient(name, socket string) *Client {
	return &Client{name, control.NewClient(socket, ErrNotRunning)}
}

// Status returns the proxy's status.
func (c *Client) Status(ctx context.Context) (s *Status, err error) {
	err = c.Call(ctx, getStatus, nil, &s)
	return s, err
}

// Events returns the events after the one numbered seq. With wait, it waits for one, but may return none.
func (c *Client) Events(ctx context.Context, seq uint64, wait bool) (events []status.Event, err error) {
	err = c.Call(ctx, getEvents, eventsQuery{seq, wait}, &events)
	return events, err
}

// Reload makes the proxy read its configuration again, and returns its new status.
func (c *Client) Reload(ctx context.Context) (s *Status, err error) {
	err = c.Call(ctx, postReload, nil, &s)
	return s, err
}

// Upgrade makes the proxy hand over to the installed program.
func (c *Client) Upgrade(ctx context.Context) (next Successor, err error) {
	err = c.Call(ctx, postUpgrade, nil, &next)
	return next, err
}

// Override sets or clears overrides, and returns the servers that it applies to.
func (c *Client) Override(ctx context.Context, r OverrideRequest) (servers []status.ServerID, err error) {
	err = c.Call(ctx, putOverride, r, &servers)
	return servers, err
}
