// Package site watches a site during a load test: each server's share from a director's counters,
// and each machine's load from the agents' reports.
package site

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/load"
)

const maxAnswer = 256 << 20 // bytes

// A Director is the part of a director's API that a test reads.
type Director interface {
	Status(context.Context) (*status.Snapshot, error)
	Services(context.Context, rules.ServiceFilter) ([]rules.Service, error)
}

// A client reads a director's API over HTTP.
type client struct {
	transport   *http.Transport // used without an http.Client, so the token follows no redirect
	base, token string
}

// AtSocket returns the director that listens on the Unix socket at path.
func AtSocket(path string) Director {
	return &client{base: "http://director", transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}}}
}

// AtConsole returns the director behind the console at an https URL.
func AtConsole(base, token string, config *tls.Config) Director {
	return &client{
		base:      strings.TrimRight(base, "/"),
		token:     token,
		transport: &http.Transport{TLSClientConfig: config},
	}
}

func (c *client) Status(ctx context.Context) (s *status.Snapshot, err error) {
	s = &status.Snapshot{}
	return s, c.get(ctx, "/v1/status", s)
}

func (c *client) Services(ctx context.Context, f rules.ServiceFilter) (services []rules.Service, err error) {
	path := "/v1/services"
	if f.Service != "" {
		path += "?service=" + url.QueryEscape(f.Service)
	}
	err = c.get(ctx, path, &services)
	return services, err
}

func (c *client) get(ctx context.Context, path string, result any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.base+path, nil)
	if err != nil {
		return err
	}

	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}

	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	body := json.NewDecoder(io.LimitReader(response.Body, maxAnswer))
	if response.StatusCode != http.StatusOK {
		refusal := struct{ Error string }{response.Status}
		_ = body.Decode(&refusal) // another program has no such body, and the status says enough
		return fmt.Errorf("GET %s: %s", path, load.Printable(refusal.Error))
	}

	if err := body.Decode(result); err != nil {
		return fmt.Errorf("GET %s: %w", path, err)
	}

	return nil
}
