package control

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// A Gate is the middleware for all routes of a daemon. It identifies the caller, checks the caller's role, and records
// changes.
type Gate struct {
	Routes []Route
	Fail   func(error) *Error // translates the routes' errors; if it is nil or returns nil, the status is 500
	Grants func() []Grant     // nil: only root may change something
	Record func(Change)       // gets every change, also the refused ones; may be nil
}

// Handler returns an HTTP handler that serves the routes and checks each caller's role. It grants
// no user or group an extra role, and keeps no audit log. Use a Gate for those.
func Handler(routes []Route, fail func(error) *Error) http.Handler {
	return Gate{Routes: routes, Fail: fail}.Handler()
}

// Handler returns an HTTP handler that serves g.Routes, and a JSON 404 error for any other request.
func (g Gate) Handler() http.Handler {
	mux := http.NewServeMux()
	for _, route := range g.Routes {
		mux.HandleFunc(route.Pattern, func(w http.ResponseWriter, r *http.Request) { g.serve(&route, w, r) })
	}

	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		Answer(w, http.StatusNotFound, NotFound("", "%s %s: no such request", r.Method, r.URL.Path))
	})
	return mux
}

func (g Gate) serve(route *Route, w http.ResponseWriter, r *http.Request) {
	change := &Change{Caller: g.caller(r.Context()), Operation: route.Op.Name, What: "called " + route.Pattern}
	err := change.readHeaders(r.Header)
	if err == nil {
		err = change.needs(route.Role())
	}
	if err == nil {
		ctx := context.WithValue(r.Context(), callerKey{}, &change.Caller)
		err = route.Handle(w, r.WithContext(context.WithValue(ctx, changeKey{}, change)))
	}
	if err != nil {
		e := g.translate(err)
		change.Error = e.Message
		Answer(w, e.Status, e)
	}

	if route.Change && g.Record != nil {
		change.Error = OneLine(change.Error)
		g.Record(*change)
	}
}

func (g Gate) caller(ctx context.Context) Caller {
	if c, ok := ctx.Value(callerKey{}).(*Caller); ok {
		return *c
	}

	p, _ := ctx.Value(peerKey{}).(peer)
	if g.Grants == nil {
		return p.caller(nil)
	}

	return p.caller(g.Grants())
}

// needs returns a 403 error unless the caller has the given role or a higher one.
func (c *Caller) needs(role Role) error {
	switch {
	case c.Role >= role:
		return nil
	case role == Root:
		return Refuse(http.StatusForbidden, "only root and the daemon's own user may do this")
	}

	return Refuse(http.StatusForbidden, fmt.Sprintf("only root and users with the role %q may do this; %s has the role %q",
		role, c.Name, c.Role))
}

func (g Gate) translate(err error) *Error {
	var e *Error
	if !errors.As(err, &e) && g.Fail != nil {
		e = g.Fail(err)
	}
	if e == nil {
		return Refuse(http.StatusInternalServerError, err.Error())
	}

	return e
}
