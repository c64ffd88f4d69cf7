package trust

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// ErrAnswer says that the other machine was authenticated, but its response can't be used: for
// example, it is too large, is not valid JSON, or has a status other than 200.
var ErrAnswer = errors.New("its answer can't be used")

// A Client sends requests to one machine over a persistent TLS connection. It uses no proxy and follows no redirect.
type Client struct {
	Timeout time.Duration // the limit for one request, including its response

	address   netip.AddrPort
	limit     int64
	transport *http.Transport
	recheck   func(tls.ConnectionState) error

	credentials Credentials
	lastKey     atomic.Value // see leaveOldKey
}

// NewClient returns a client for the machine at address. That machine must hold the directors' or
// the agents' key, as peer says. limit is the maximum size of a response, in bytes.
func NewClient(c Credentials, peer Role, address netip.AddrPort, limit int64) *Client {
	n := negotiating(c)
	recheck := func(state tls.ConnectionState) error { return n.Recheck(peer, state) }

	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		settings, err := n.ClientTLS(peer, address.Addr())
		if err != nil {
			return nil, err
		}
		dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: Timeout}, Config: settings}
		return dialer.DialContext(ctx, network, address.String())
	}

	transport := &http.Transport{DialTLSContext: dial, MaxResponseHeaderBytes: 16 << 10}
	return &Client{
		Timeout:     Timeout,
		address:     address,
		limit:       limit,
		transport:   transport,
		recheck:     recheck,
		credentials: c,
	}
}

// leaveOldKey closes the connection if it may have begun with a key that the other machine is about to refuse.
func (c *Client) leaveOldKey() {
	if file, ok := c.credentials.(KeyFile); ok {
		if key := file.onlyKey(); c.lastKey.Swap(key) != key || key == "" {
			c.Close()
		}
	}
}

// KeepIdle sets how many connections stay open after requests that overlap. Call it before Ask.
func (c *Client) KeepIdle(n int) { c.transport.MaxIdleConnsPerHost = n }

// Close closes the connection.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// Call sends a POST request to path, with question as its JSON body, and decodes the JSON response
// into answer. The error may wrap ErrOtherKey or ErrAnswer.
func (c *Client) Call(ctx context.Context, path string, question, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()

	body, err := json.Marshal(question)
	if err != nil {
		return err
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://drover"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	request.Header.Set("Content-Type", "application/json")
	c.leaveOldKey()

	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return c.brief(err)
	}
	defer response.Body.Close()

	if err := c.recheck(*response.TLS); err != nil {
		response.Body.Close()
		c.Close()
		return err
	}

	body, err = io.ReadAll(io.LimitReader(response.Body, c.limit+1))
	switch {
	case err != nil:
		return c.brief(err)
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("%w: HTTP status %d for %s", ErrAnswer, response.StatusCode, path)
	case int64(len(body)) > c.limit:
		return fmt.Errorf("%w: it has more than %d bytes", ErrAnswer, c.limit)
	}

	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("%w: %.200s", ErrAnswer, err.Error())
	}

	return nil
}

// brief shortens a network error by removing the details that change between attempts, such as the local port.
func (c *Client) brief(err error) error {
	if _, ofKey := errors.AsType[*os.PathError](err); ofKey {
		return err
	}
	if os.IsTimeout(err) {
		return fmt.Errorf("port %d: no answer in %v", c.address.Port(), c.Timeout)
	}

	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("port %d: %w", c.address.Port(), errno)
	}

	return err
}
