package forward

import (
	"context"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/fastcgi"
	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/static"
)

// stderrLimit is how many requests may write their error stream to the log.
var stderrLimit = model.Limit{Requests: 10, Per: time.Second, Burst: 100}

// findScript sets the request's Script, if its pool speaks FastCGI. If it reports false, it has answered the request.
func (x *exchange) findScript(match *route.Match) bool {
	if x.actions.Script == nil {
		return true
	}

	x.setScriptRoot()

	guards, err := static.FindScript(match, &x.request)
	if err != nil {
		x.refuseFile(err)
		return false
	}

	return x.passGuards(guards) && x.fitsFastCGI()
}

// runScript runs a script that "files" has found.
func (x *exchange) runScript(file *static.File) {
	x.setScriptRoot()
	x.request.Script.Name = file.Name
	x.request.Script.PathInfo = file.PathInfo

	if x.fitsFastCGI() {
		x.usePool(x.actions.Files.PHP)
	}
}

func (x *exchange) setScriptRoot() {
	s := &x.request.Script
	s.Root = x.actions.Script.Root
	s.RealRoot = x.actions.Script.Root
	if x.config.table.Uses("real_root") {
		s.RealRoot = static.RealRoot(s.Root)
	}
}

// fitsFastCGI reports whether the URI and each header fit into a FastCGI record. Otherwise it refuses
// the request, because PHP would close the connection and seem broken.
func (x *exchange) fitsFastCGI() bool {
	total := 0
	for _, f := range x.request.Header {
		total += len(f.Name) + len(f.Value) + len(", ")
	}

	// Joining the fields of each name allocates, so it is done only for a large header.
	longest := len(x.request.Original())
	if total > fastcgi.MaxParam/2 {
		for name, values := range x.request.Header.Map() {
			longest = max(longest, len(name)+len(strings.Join(values, ", ")))
		}
	}

	const room = 5 << 10 // for the parameter's name, and a folder's
	if longest > fastcgi.MaxParam-room {
		x.refuse(http.StatusRequestHeaderFieldsTooLarge)
		return false
	}

	return true
}

func (x *exchange) tryFastCGI() error {
	a := &x.attempt
	socket, err := x.handler.connect(a.pool, x.key())
	if err != nil {
		return err
	}

	x.Connect = time.Since(x.Start)
	conn := fastcgi.NewConn(socket, x.serverRead(), x.serverWrite())
	defer x.endScript(conn)

	a.script = scriptBody{conn, afterClientLeft(a.r.Context, conn.Abort)}
	defer a.script.unwatch()

	body, size := x.in.whole()
	if err := conn.Send(x.params(size), body, size); err != nil {
		return err
	}

	response, err := conn.ReadResponse(a.r.Method, a.w.Header(), a.r.Text)
	if err == nil && !x.replaces(response.Status, a.w.Header()) {
		err = conn.CheckBody() // nothing has left yet, so the client can get an error
	}

	a.received = conn.Received()
	if err != nil {
		return err
	}

	if !x.accept(response.Status) {
		return errRetryStatus
	}

	a.w.SetReason(response.Reason)
	x.relay(response.Status, response.Length, &a.script)
	return nil
}

// afterClientLeft calls f when the client leaves, until stop is called. Watching the client costs a
// goroutine, so it begins only after http1.WatchAfter. Most responses come earlier.
func afterClientLeft(ctx context.Context, f func()) (stop func()) {
	unwatch := make(chan func() bool, 1)
	timer := time.AfterFunc(http1.WatchAfter, func() { unwatch <- context.AfterFunc(ctx, f) })

	return func() {
		if !timer.Stop() {
			stopWatching := <-unwatch
			stopWatching()
		}
	}
}

// endScript closes the connection, and logs the script's errors.
func (x *exchange) endScript(conn *fastcgi.Conn) {
	// The script may outlive the exchange, whose memory is reused.
	h := x.handler
	host := strings.Clone(x.request.Host)
	path := strings.Clone(x.Path)
	server := x.ServerName

	conn.Close(func(stderr []byte) {
		text := strings.TrimSpace(string(stderr))
		if text == "" {
			return
		}

		// A fixed address makes all clients share one limit.
		wait := h.limiter.take("stderr", stderrLimit, netip.IPv4Unspecified())
		if wait == 0 {
			h.options.Log.Warn("script wrote to stderr", "host", host, "path", path, "server", server, "text", text)
		}
	})
}

// A scriptBody is a responseBody.
type scriptBody struct {
	*fastcgi.Conn
	stopWatching func() // nil once the client may leave
}

func (*scriptBody) Trailer() message.Header { return nil }

func (b *scriptBody) FinishUpload(respond func()) {
	b.unwatch()
	respond()
	b.AwaitUpload()
}

func (b *scriptBody) unwatch() {
	if b.stopWatching != nil {
		b.stopWatching()
		b.stopWatching = nil
	}
}
