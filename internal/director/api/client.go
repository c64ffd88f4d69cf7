package api

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"net/url"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/net/control"
)

// ErrNotRunning means that no director answers on the socket.
var ErrNotRunning = errors.New("no director is running in this network namespace: start one with drover director")

// A Client calls a director's API. Its methods return ErrNotRunning if no director is running.
type Client struct {
	control *control.Client
}

// NewClient returns a client for the director that listens on the Unix socket at path.
func NewClient(path string) *Client { return &Client{control.NewClient(path, ErrNotRunning)} }

// Status returns the director's status snapshot.
func (c *Client) Status(ctx context.Context) (*status.Snapshot, error) {
	s := &status.Snapshot{}
	err := c.control.Do(ctx, "GET", "/v1/status", nil, s)
	return s, err
}

// Version returns the director's release, without the commit. It reads the metrics, where every release has it.
func (c *Client) Version(ctx context.Context) (string, error) {
	metrics, err := c.control.Open(ctx, "GET", "/metrics", nil)
	if err != nil {
		return "", err
	}
	defer metrics.Close()

	lines := bufio.NewScanner(metrics)
	for lines.Scan() {
		if rest, ok := strings.CutPrefix(lines.Text(), `drover_build_info{version="`); ok {
			return rest[:max(strings.IndexAny(rest, `+"`), 0)], nil
		}
	}

	return "", cmp.Or(lines.Err(), errors.New("its metrics name no version"))
}

// Config returns the director's active configuration, with defaults filled in and secrets masked.
func (c *Client) Config(ctx context.Context) (config.Block, error) {
	var b config.Block
	err := c.control.Do(ctx, "GET", "/v1/config", nil, &b)
	return b, err
}

// Events returns the events after number seq. If there are none and wait is set, it waits up to 30 seconds for one.
func (c *Client) Events(ctx context.Context, seq uint64, wait bool) ([]status.Event, error) {
	query := url.Values{"after": {strconv.FormatUint(seq, 10)}, "wait": {strconv.FormatBool(wait)}}
	var events []status.Event
	err := c.control.Do(ctx, "GET", "/v1/events?"+query.Encode(), nil, &events)
	return events, err
}

// Override sets or clears overrides, and returns the affected servers.
func (c *Client) Override(ctx context.Context, o OverrideRequest) ([]status.ServerID, error) {
	var servers []status.ServerID
	err := c.control.Do(ctx, "PUT", "/v1/override", o, &servers)
	return servers, err
}

// Reload makes the director reload its configuration file.
func (c *Client) Reload(ctx context.Context) error {
	return c.control.Do(ctx, "POST", "/v1/reload", struct{}{}, &struct{}{})
}

// Failover moves a virtual router to another director, or takes it back.
func (c *Client) Failover(ctx context.Context, f FailoverRequest) (*status.Move, error) {
	moved := &status.Move{}
	err := c.control.Do(ctx, "POST", "/v1/failover", f, moved)
	return moved, err
}

// EarlierEvents returns the last events from before the director started, oldest first.
func (c *Client) EarlierEvents(ctx context.Context) (events []status.Event, err error) {
	err = c.control.Do(ctx, "GET", "/v1/events/earlier", nil, &events)
	return events, err
}

// Doctor has the director examine itself and its real servers. It takes up to examine.Timeout.
func (c *Client) Doctor(ctx context.Context) (*examine.Report, error) {
	r := &examine.Report{}
	err := c.control.Do(ctx, "POST", "/v1/doctor", struct{}{}, r)
	return r, err
}

// A DoctorRequest names a page that the doctor should request through the VIP.
type DoctorRequest struct {
	URL string `json:"url"` // its port, and its host if that is an address, select the services
}

// DoctorWithRequest is Doctor, and also has other machines request a URL through the VIP.
func (c *Client) DoctorWithRequest(ctx context.Context, url string) (*examine.Report, error) {
	r := &examine.Report{}
	err := c.control.Do(ctx, "POST", "/v1/doctor/request", DoctorRequest{url}, r)
	return r, err
}
