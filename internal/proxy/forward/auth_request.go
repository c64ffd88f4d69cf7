package forward

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// maxAuthBody is how many bytes of an answer's body are read, so that the connection can be reused.
const maxAuthBody = 64 << 10

var errAuthBody = errors.New("the answer's body is too long to wait for")

// checkAuthRequest sends the subrequest of an auth_request. Templates get the answer's headers even
// after a refusal, because the headers may name the login page.
func (x *exchange) checkAuthRequest(v *verdict) {
	answer := new(authAnswer)
	x.subrequest(v.uri, answer)
	x.request.AuthHeader.Update(answer.header)

	switch status := answer.status; {
	case status/100 == 2:
		// The request is admitted.
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		v.refusal = status
		v.challenge = slices.Collect(answer.header.Values("Www-Authenticate"))
	default:
		v.refusal = http.StatusInternalServerError
		x.Err = fmt.Errorf("auth_request: expected status 2xx, 401 or 403, got %d", status)
	}
}

// subrequest has the site's rules answer a GET for uri. As in nginx, no guard applies, and
// templates see the client's method.
func (x *exchange) subrequest(uri string, answer *authAnswer) {
	sub := exchanges.Get().(*exchange)
	defer sub.end()

	// An NTLM client keeps its own server, whichever server answers the subrequest.
	server := x.peer.server.Load()
	defer x.peer.server.Store(server)

	// An aborted subrequest must not abort the client's request.
	defer func() {
		if p := recover(); p != nil && p != http.ErrAbortHandler { //nolint:errorlint // as net/http compares it
			panic(p)
		}
	}()

	sub.begin(x.peer, answer, x.newSubrequest())
	sub.auth.isSubrequest = true
	sub.config = x.config
	sub.trusted = x.trusted
	sub.request = x.request
	sub.Client = x.Client
	sub.Site = x.Site
	sub.Path = x.Path
	sub.User = x.User
	sub.id = x.id

	sub.reroute(uri, model.Internal)
	sub.follow()
	sub.out.finish()
}

// newSubrequest returns the client's request as a GET without a body. It leaves out the headers
// that could change the status of a successful response.
func (x *exchange) newSubrequest() *message.Request {
	r := new(*x.Request)
	r.Method = http.MethodGet
	r.Header = slices.Clone(r.Header)
	r.Body = nil
	r.ContentLength = 0
	r.Version = message.HTTP11 // an aborted answer must not reset an HTTP/1.0 client's connection

	r.Header.DeleteFunc(func(name string) bool {
		return name == "Content-Length" || name == "Upgrade" || isRangeOrCondition(name)
	})

	return r
}

// forSubrequest returns actions that leave a response as it is. An error page must not turn a failure into consent.
func forSubrequest(a route.Actions) *route.Actions {
	a.ErrorPages = nil
	a.ResponseEdits = nil
	a.Compress = nil
	return &a
}

// An authAnswer takes the response to a subrequest, and drops its body.
type authAnswer struct {
	header       message.Header
	status, size int
}

func (a *authAnswer) Header() *message.Header { return &a.header }

func (a *authAnswer) WriteHeader(status int) {
	if status >= http.StatusOK {
		a.status = cmp.Or(a.status, status)
	}
}

func (a *authAnswer) Write(p []byte) (int, error) {
	a.size += len(p)
	if a.size > maxAuthBody {
		return 0, errAuthBody
	}
	return len(p), nil
}

func (*authAnswer) Flush() error                  { return nil }
func (*authAnswer) SetReason(message.Reason)      {}
func (*authAnswer) SetTrailer(message.Header)     {}
func (*authAnswer) SetReadDeadline(time.Time)     {}
func (*authAnswer) SetWriteTimeout(time.Duration) {}
func (*authAnswer) CloseAfter()                   {}
