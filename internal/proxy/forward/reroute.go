package forward

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var errLoop = errors.New("the request was rerouted 10 times: look for a loop with \"drover proxy explain\"")

// A detour leads a request to another response than that of its first action.
type detour struct {
	// What comes once the current action has returned: a reroute, a page or a redirect.
	pending    bool
	uri, label string
	asGET      bool
	page       *page
	location   string

	status    int            // replaces the next response's; 0 for none
	inherited message.Header // of the response that gave way
	count     int

	failing       bool             // the response that begins is an error of the proxy's own
	usedErrorPage bool             // an error page has had its turn
	final         bool             // the request must reach no server
	original      *message.Request // if Request is a GET in its place
}

// reroute has the rules looked up again, once the current action has returned. An empty uri keeps the path and query.
func (x *exchange) reroute(uri, label string) {
	x.detour.pending = true
	x.detour.uri = uri
	x.detour.label = label
}

// divert reports whether a response that is about to begin gives way to a detour. Otherwise it may change x.Status.
func (x *exchange) divert(status int) bool {
	d := &x.detour
	h := x.out.Header()
	x.request.ResponseHeader = h
	x.request.Server = x.ServerName

	if x.actions == nil {
		return false
	}
	if x.followAccel(h) || x.followErrorPage(status, h) {
		return true
	}

	if d.failing {
		d.inherited = nil
	} else if d.status != 0 && message.HasBody(status) {
		x.Status = d.status
	}

	if d.inherited != nil {
		h.DeleteFunc(func(name string) bool { return name != "Set-Cookie" && d.inherited.Has(name) })
		*h = slices.Insert(*h, 0, d.inherited...)
	}

	if x.actions.Charset != "" {
		addCharset(h, x.actions.Charset)
	}

	return false
}

// followAccel prepares the reroute that a server asks for. The headers that stay are those that nginx keeps.
func (x *exchange) followAccel(h *message.Header) bool {
	if a := x.actions.AccelRedirect; a == nil || !*a || x.out.own {
		return false
	}

	to := h.Get("X-Accel-Redirect")
	if to == "" {
		return false
	}

	if label, ok := strings.CutPrefix(to, "@"); ok && x.canResend() {
		x.reroute("", label)
	} else {
		x.reroute(to, "")
		x.detour.asGET = true
	}

	x.detour.inherit(h, "Content-Type", "Content-Disposition", "Set-Cookie", "Cache-Control", "Expires")
	return true
}

// followErrorPage prepares an error page that is more than another body.
func (x *exchange) followErrorPage(status int, h *message.Header) bool {
	d := &x.detour
	if d.usedErrorPage || x.out.own && !d.failing {
		return false
	}

	i := x.findErrorPage(status, !x.out.own)
	if i < 0 || onlyBody(&x.actions.ErrorPages[i]) {
		return false
	}

	p := &x.actions.ErrorPages[i]
	to := &x.actions.ErrorTargets[i]
	switch {
	case p.Redirect != "":
		d.location = safeLocation(p.Redirect, to.URI.Expand(&x.request))
		status = http.StatusFound
	case p.Reroute == nil:
		d.page = new(x.config.pages[pageKey(p)])
		status = cmp.Or(d.page.status, status)
	case d.final, p.Reroute.URI == "" && !x.canResend():
		return false
	default:
		x.reroute(to.URI.Expand(&x.request), to.Label)
		d.asGET = p.Reroute.URI != ""
	}

	d.pending = true
	d.usedErrorPage = true
	d.status = max(cmp.Or(p.Status, status), 0)
	d.inherited = nil
	d.inherit(h, "Www-Authenticate")

	if d.status == x.Status {
		d.inherit(h, "Retry-After", "Allow")
	}

	return true
}

func (d *detour) inherit(h *message.Header, names ...string) {
	kept := slices.Clone(*h)
	kept.DeleteFunc(func(name string) bool { return !slices.Contains(names, name) })
	d.inherited.Update(kept)
}

// canResend reports whether another action can still get the request's whole body.
func (x *exchange) canResend() bool {
	_, err := x.in.state()
	return err == nil && !x.in.streamed
}

// follow takes the pending detours, until the request has its response.
func (x *exchange) follow() {
	for d := &x.detour; d.pending; {
		next := *d
		d.pending = false
		d.asGET = false
		d.page = nil
		d.location = ""
		d.failing = false
		x.out.Header().Reset()
		x.Status = 0
		x.out.own = false
		x.out.replaced = false
		x.out.diverted = false
		d.count++
		switch {
		case next.page != nil:
			x.out.own = true
			sendPage(&x.out, d.status, *next.page)
		case next.location != "":
			x.redirect(next.location, d.status)
		case d.count > model.MaxReroutes:
			x.Err = errLoop
			d.final = true
			x.refuse(http.StatusInternalServerError)
		case !x.request.Reroute(next.uri, next.label):
			x.refuse(http.StatusBadRequest)
		default:
			if next.asGET {
				x.becomeGET()
			}
			match := x.lookup()
			x.run(&match)
		}
	}
}

// becomeGET turns the request into one that fetches a page. An error page is always sent whole.
func (x *exchange) becomeGET() {
	ctx := x.Request.Context
	if _, err := x.in.state(); err != nil || x.in.interrupted.Load() { // a failed read has cancelled it, although the client is there
		ctx = context.WithoutCancel(ctx)
	}

	if x.Request.ContentLength != 0 {
		x.in.drop()
	}

	r := new(*x.Request)
	r.Context = ctx
	r.Header = slices.Clone(r.Header)
	r.ContentLength = 0
	r.Body = nil

	if r.Method != http.MethodHead {
		r.Method = http.MethodGet
	}

	r.Header.DeleteFunc(func(name string) bool {
		return name == "Content-Length" ||
			name == "Content-Type" ||
			name == "Upgrade" ||
			x.detour.usedErrorPage && (name == "Range" || strings.HasPrefix(name, "If-"))
	})

	x.detour.original = cmp.Or(x.detour.original, x.Request)
	x.Request = r
	x.request.Method = r.Method
	x.request.Header = r.Header
}
