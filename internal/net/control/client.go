package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"strings"

	"golang.org/x/sys/unix"
)

// A Client sends requests to a daemon's control socket.
type Client struct {
	http       *http.Client
	notRunning error
}

// NewClient returns a client for the Unix socket at path. If no daemon listens there, the client's
// methods return the error passed as notRunning.
func NewClient(path string, notRunning error) *Client {
	return &Client{&http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			var d net.Dialer
			return d.DialContext(ctx, "unix", path)
		},
	}}, notRunning}
}

// Call sends a request to a route made by Typed; pattern has the form "METHOD /path". The request
// value (in) becomes the query or the body, depending on the method, and the response is decoded
// into out. Either value may be nil.
func (c *Client) Call(ctx context.Context, pattern string, in, out any) error {
	method, path, _ := strings.Cut(pattern, " ")
	if HasBody(method) {
		return c.Do(ctx, method, path, in, out)
	}

	query, err := writeQuery(in)
	if err != nil {
		return err
	}

	return c.Do(ctx, method, strings.TrimSuffix(path+"?"+query, "?"), nil, out)
}

// Do sends a request with a JSON body and decodes the response into result. Both may be nil. If the daemon refuses the
// request, the error is an *Error.
func (c *Client) Do(ctx context.Context, method, path string, body, result any) error {
	answer, err := c.Open(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer answer.Close()

	if result == nil {
		return nil
	}

	return json.NewDecoder(answer).Decode(result)
}

// Open sends a request with an optional JSON body, and returns the response body for streaming. The
// caller must close it. If the daemon refuses the request, the error is an *Error.
func (c *Client) Open(ctx context.Context, method, path string, body any) (io.ReadCloser, error) {
	var content io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		content = bytes.NewReader(text)
	}

	request, err := http.NewRequestWithContext(ctx, method, "http://daemon"+path, content)
	if err != nil {
		return nil, err
	}

	writeHeaders(ctx, request.Header)

	response, err := c.http.Do(request)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ECONNREFUSED) {
		return nil, c.notRunning
	}
	if err != nil {
		return nil, err
	}

	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		e := &Error{Status: response.StatusCode}
		if err := json.NewDecoder(response.Body).Decode(e); err != nil || e.Message == "" {
			return nil, fmt.Errorf("%s %s: %s", method, path, response.Status)
		}
		return nil, e
	}

	return response.Body, nil
}
