package console

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/user"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// requestsPerUser keeps one user from taking all of the director's streams.
	requestsPerUser = 64
	// longestSilence is how long an answer may stall, at either end.
	longestSilence = 5 * time.Minute
)

func transport(socket string) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
		DisableCompression:    true, // the browser unpacks
		DisableKeepAlives:     true, // so the socket's permissions apply to each request
		ResponseHeaderTimeout: longestSilence,
	}
}

// proxy passes the requests of a caller on to the director.
func (c *Console) proxy() http.Handler {
	proxy := &httputil.ReverseProxy{
		Transport:      c.director,
		Rewrite:        onBehalf,
		ModifyResponse: c.addMetrics,
		ErrorHandler:   func(w http.ResponseWriter, _ *http.Request, err error) { refuse(w, unreachable(err)) },
		ErrorLog:       slog.NewLogLogger(c.options.Log.Handler(), slog.LevelDebug),
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller := control.CallerOf(r.Context())
		defer c.requests.leave(caller.Name)

		if !c.requests.enter(caller.Name) {
			refuse(w, control.Refuse(http.StatusTooManyRequests, fmt.Sprintf("%s has %d requests open: close some pages",
				caller.Name, requestsPerUser)))
			return
		}

		checked := checkedWriter{w, func() bool {
			current, err := c.authenticate(visitOf(r.Context()))
			return err == nil && current == caller
		}}

		checked.extend()
		w.Header().Set("X-Accel-Buffering", "no") // or nginx holds a stream back until its buffer is full
		proxy.ServeHTTP(checked, r)
	})
}

// onBehalf rewrites a request for the director. It builds the headers anew, so the director sees no cookie, no token,
// and only the user that the console has authenticated.
func onBehalf(p *httputil.ProxyRequest) {
	p.SetURL(&url.URL{Scheme: "http", Host: "director"})
	caller := control.CallerOf(p.In.Context())
	h := http.Header{}
	h.Set(control.HeaderUser, url.PathEscape(caller.Name))
	h.Set(control.HeaderFrom, url.PathEscape(caller.From))
	h.Set(control.HeaderRole, caller.Role.String())

	if p.In.URL.Path != "/metrics" { // addMetrics needs plain text
		for _, name := range []string{"Accept", "Accept-Encoding", "Content-Type", control.HeaderReason} {
			h[name] = p.In.Header[name]
		}
	}

	p.Out.Header = h
	p.Out.Trailer = nil
}

func unreachable(err error) *control.Error {
	if !errors.Is(err, fs.ErrPermission) {
		return refusal(http.StatusServiceUnavailable, "director_down", "the director does not answer: see systemctl status drover")
	}

	name := strconv.Itoa(os.Geteuid())
	if u, err := user.LookupId(name); err == nil {
		name = u.Username
	}

	return refusal(http.StatusServiceUnavailable, "director_closed",
		`the director does not let the console in: add "api_user `+name+` administer delegate" to the drover block of keepalived.conf, and reload`)
}

// A checkedWriter is a ResponseWriter that checks the caller's login before each write. So a
// streamed response ends when the caller's session or token ends, or when the caller's role
// changes.
type checkedWriter struct {
	http.ResponseWriter
	allowed func() bool
}

func (w checkedWriter) Write(p []byte) (int, error) {
	if !w.allowed() {
		return 0, errors.New("the session has ended")
	}
	w.extend()
	return w.ResponseWriter.Write(p)
}

func (w checkedWriter) extend() {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(longestSilence)) // the write reports a closed connection
}

func (w checkedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

const ownMetrics = `# HELP drover_console_login_failures_total Logins that were wrong or over a limit.
# TYPE drover_console_login_failures_total counter
drover_console_login_failures_total %d
# HELP drover_console_certificate_expiry_timestamp_seconds When the console's certificate expires.
# TYPE drover_console_certificate_expiry_timestamp_seconds gauge
drover_console_certificate_expiry_timestamp_seconds %d
`

// addMetrics appends the console's metrics to the director's.
func (c *Console) addMetrics(r *http.Response) error {
	if r.Request.URL.Path != "/metrics" || r.StatusCode != http.StatusOK {
		return nil
	}

	var own bytes.Buffer
	fmt.Fprintf(&own, ownMetrics, c.failures.Load(), c.certificate.current.Load().Leaf.NotAfter.Unix())
	c.directory.Status().WriteMetrics(&own)
	r.Header.Del("Content-Length")

	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(r.Body, &own), r.Body}

	return nil
}
