package forward

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var errLoop = errors.New("the request was rerouted 10 times: look for a loop with \"drover proxy explain\"")

// A detour replaces the response of a request's action with another response.
type detour struct {
	// What comes once the current action has returned: a reroute, a page or a redirect.
	pending    bool
	uri, label string
	asGET      bool
	byServer   bool // X-Accel-Redirect has asked for the reroute
	page       *page
	location   string

	status    int            // replaces the next response's status; 0 for none
	inherited message.Header // headers that the next response takes from the replaced response
	spared    message.Header // inherited headers that stay when a block removes those of a second server
	count     int            // detours so far

	failing       bool             // the response that begins is an error of the proxy's own
	usedErrorPage bool             // an error page has caused a detour, which happens only once
	final         bool             // the request must reach no server
	original      *message.Request // the client's request, if becomeGET has replaced it
}

// reroute has the rules looked up again, once the current action has returned. An empty uri keeps the path and query.
func (x *exchange) reroute(uri, label string) {
	x.detour.pending = true
	x.detour.uri = uri
	x.detour.label = label
}

// divert reports whether a detour replaces the response that is about to begin. Otherwise it applies
// the status and the headers that earlier detours have left, and the rule's charset.
func (x *exchange) divert(status int) bool {
	d := &x.detour
	h := x.out.Header()
	x.request.ResponseHeader = h
	x.request.Server = x.ServerName

	if x.actions == nil {
		return false
	}
	if !x.out.own {
		x.readServerHeader(h)
	}

	if x.followErrorPage(status, h) || x.withhold(status, h) || x.followAccel(status, h) {
		x.request.PreviousHeader = x.request.UpstreamHeader
		return true
	}

	x.hideAccel(h)

	// If the detour itself has failed, the client gets that error. A session's new cookie must still arrive.
	if d.failing {
		d.keepCookies()
	} else if d.status != 0 && message.HasBody(status) {
		x.Status = d.status
	}

	// By the date of an error page's file, a browser would guess that it may keep the error.
	if x.Status != status && x.out.own {
		h.Del("Last-Modified")
		h.Del("Accept-Ranges")
	}

	if d.inherited != nil {
		d.passOn(h, !x.out.own)
	}

	x.setCharset(h)
	return false
}

// replaces reports whether the client gets something else than the body of a server's response.
func (x *exchange) replaces(status int, h *message.Header) bool {
	return x.findErrorPage(status, true) >= 0 || x.withholds(status) || x.accelTarget(status, h) != ""
}

// followErrorPage prepares the detour to an error page that changes more than the body, and reports
// whether there is one.
func (x *exchange) followErrorPage(status int, h *message.Header) bool {
	d := &x.detour
	ownAnswer := x.out.own && !d.failing
	if ownAnswer {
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
		if d.location == "" {
			return false
		}
		status = http.StatusFound
	case p.Reroute == nil:
		d.page = new(x.config.pages[pageKey(p)])
		status = cmp.Or(d.page.status, status)
	case d.final:
		return false
	case p.Reroute.URI == "" && !x.canResend():
		// Without a URI the request keeps its method, and would need its body again.
		return false
	default:
		x.reroute(to.URI.Expand(&x.request), to.Label)
		d.asGET = p.Reroute.URI != ""
	}

	d.pending = true
	d.usedErrorPage = true
	x.noteMasked()

	// StatusOfTarget is negative. It becomes 0, which leaves the next response's status as it is.
	d.status = max(cmp.Or(p.Status, status), 0)

	d.keepCookies()
	d.inherit(h, "Www-Authenticate")
	if d.status == x.Status {
		d.inherit(h, "Retry-After", "Allow")
	}

	return true
}

// noteMasked records the failure that an error page is about to replace. A 5xx that a rule answers on purpose is none.
func (x *exchange) noteMasked() {
	deliberate := x.out.own && x.Err == nil
	if x.Status >= http.StatusInternalServerError && !deliberate {
		x.Masked = true
		x.MaskedPool = x.Pool
	}
}

// withhold prepares the proxy's own text for a server's error that has got no error page, and must not reach the
// client. It reports whether that is so.
func (x *exchange) withhold(status int, h *message.Header) bool {
	if x.out.own || !x.withholds(status) {
		return false
	}

	p, ok := x.errorPage(status, true)
	if !ok {
		p = statusPage(status)
	}

	d := &x.detour
	d.pending = true
	d.page = &p
	d.status = status
	d.keepCookies()
	d.inherit(h, "Www-Authenticate")

	return true
}

// inherit saves the named headers of h for the next response.
func (d *detour) inherit(h *message.Header, names ...string) {
	fields := slices.Clone(*h)
	fields.DeleteFunc(func(name string) bool { return !slices.Contains(names, name) })

	d.inherited.DeleteFunc(func(name string) bool { return !addsUp(name) && fields.Has(name) })
	d.inherited = append(d.inherited, fields...)
}

// addsUp reports whether the client gets a header's values from all responses. Each may forbid shared caches.
func addsUp(name string) bool { return name == "Set-Cookie" || name == "Cache-Control" }

// keepCookies forgets the other inherited headers, which don't describe an error.
func (d *detour) keepCookies() {
	d.inherited.DeleteFunc(func(name string) bool { return name != "Set-Cookie" })
	d.spared = nil
}

// passOn adds the inherited headers to h. They replace those of h, apart from a second server's Content-Type.
func (d *detour) passOn(h *message.Header, fromServer bool) {
	if fromServer && h.Has("Content-Type") {
		d.inherited.Del("Content-Type")
	}

	h.DeleteFunc(func(name string) bool { return !addsUp(name) && d.inherited.Has(name) })
	*h = slices.Insert(*h, 0, d.inherited...)
}

// canResend reports whether another action can still get the request's whole body.
func (x *exchange) canResend() bool {
	_, err := x.in.state()
	return err == nil && !x.in.streamed
}

// follow takes the pending detours, until the request has its response.
func (x *exchange) follow() {
	d := &x.detour
	for d.pending {
		// The detour is cleared before it runs, because it may prepare another detour.
		next := *d
		d.clearPending()
		x.out.restart()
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
		default:
			x.runReroute(&next)
		}
	}
}

// runReroute looks the rules up again, and runs the rule that matches.
func (x *exchange) runReroute(d *detour) {
	switch moved := x.request.Reroute(d.uri, d.label); {
	case !moved && d.byServer:
		x.refuse(http.StatusNotFound)
		return
	case !moved:
		x.refuse(http.StatusBadRequest)
		return
	}

	if d.asGET {
		x.becomeGET()
	}

	before := x.Rule
	match := x.lookup()

	// Otherwise the server would get the same request, perhaps a payment, ten more times.
	if d.byServer && d.uri == "" && x.Rule == before {
		x.Err = fmt.Errorf("%s: no other block has the label %.40q", model.AccelRedirect, d.label)
		x.refuse(http.StatusInternalServerError)
		return
	}

	x.run(&match)
}

// clearPending forgets the pending detour, but not the status and the headers for its response.
func (d *detour) clearPending() {
	d.pending = false
	d.asGET = false
	d.byServer = false
	d.page = nil
	d.location = ""
	d.failing = false
}

// becomeGET turns the request into a GET without a body. A HEAD keeps its method.
func (x *exchange) becomeGET() {
	// A failed read of the body may have canceled the context, although the client is still there.
	ctx := x.Request.Context
	if _, err := x.in.state(); err != nil || x.in.interrupted.Load() {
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
		switch name {
		case "Content-Length", "Content-Type", "Upgrade":
			return true
		}

		// An error page is always sent whole.
		return x.detour.usedErrorPage && isRangeOrCondition(name)
	})

	x.detour.original = cmp.Or(x.detour.original, x.Request)
	x.Request = r
	x.request.Method = r.Method
	x.request.Header = r.Header
}
