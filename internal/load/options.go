// Package load sends HTTP requests at a fixed rate, and measures the answers. Every test is bounded in rate, time,
// connections and memory. Latency counts from when a request was due, so a stall can't hide by delaying the requests
// that would have seen it.
package load

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/http/httpguts"
)

// The limits of a test.
const (
	MaxRate        = 1_000_000 // requests per second
	MaxDuration    = time.Hour
	MaxTimeout     = 5 * time.Minute
	MaxConnections = 50_000
	MaxBody        = 16 << 20 // bytes of a request's body
)

// The defaults of Options.
const (
	DefaultTimeout     = 10 * time.Second
	DefaultConnections = 1000
)

// Options describe one test. URL, Rate and Duration are required.
type Options struct {
	URL      string
	Rate     int // requests per second
	Duration time.Duration

	Method string      // default GET
	Header http.Header // a Host header replaces the URL's host in the request
	Body   []byte

	// Timeout limits a request from its sending to the end of its answer. It also limits the wait for a free
	// connection, so a test ends after Duration and two timeouts at the latest.
	Timeout time.Duration
	// Connections limits the requests in flight.
	Connections int
	// KeepAlive reuses connections. A director schedules connections, so a few of them would test few servers.
	KeepAlive bool
	TLS       *tls.Config
	// Address is the HOST:PORT to connect to. The default is the URL's.
	Address string
	// Dial replaces the default dialer, for example to connect from another network namespace.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// ServerHeader is the response header that names the server, if there is one.
	ServerHeader string

	// Progress is called once a second, and Each for every finished request. Both run on Run's goroutine, and must
	// not block.
	Progress func(Progress)
	Each     func(Sample)
}

// withDefaults returns o with the optional fields filled in.
func (o Options) withDefaults() Options {
	o.Method = cmp.Or(o.Method, http.MethodGet)
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	o.Connections = cmp.Or(o.Connections, DefaultConnections)

	if o.Dial == nil {
		o.Dial = (&net.Dialer{KeepAlive: -1}).DialContext
	}

	return o
}

// Check returns an error that names the first invalid option.
func (o Options) Check() error {
	o = o.withDefaults()
	if _, err := ParseURL(o.URL); err != nil {
		return err
	}

	switch {
	case o.Rate < 1 || o.Rate > MaxRate:
		return fmt.Errorf("rate %d: expected 1 to %d requests a second", o.Rate, MaxRate)
	case o.Duration <= 0 || o.Duration > MaxDuration:
		return fmt.Errorf("duration %v: expected more than 0, and at most 1h", o.Duration)
	case o.Timeout < 0 || o.Timeout > MaxTimeout:
		return fmt.Errorf("timeout %v: expected more than 0, and at most 5min", o.Timeout)
	case o.Connections < 1 || o.Connections > MaxConnections:
		return fmt.Errorf("connections %d: expected 1 to %d", o.Connections, MaxConnections)
	case !httpguts.ValidHeaderFieldName(o.Method): // both are tokens
		return fmt.Errorf("method %q: expected a word such as GET or POST", o.Method)
	case o.ServerHeader != "" && !httpguts.ValidHeaderFieldName(o.ServerHeader):
		return fmt.Errorf("server header %q: expected a name such as X-Served-By", o.ServerHeader)
	case !httpguts.ValidHostHeader(o.Header.Get("Host")):
		return fmt.Errorf("host %q: expected a name such as www.example.com", o.Header.Get("Host"))
	}

	for name, values := range o.Header {
		for _, value := range values {
			if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
				return fmt.Errorf("header %q: expected NAME: VALUE on one line", name)
			}
		}
	}

	return nil
}
