package console

import (
	"context"
	"mime"
	"net/http"
	"slices"

	"github.com/drover-lvs/drover/internal/net/control"
)

// smallRequest limits the body of an unauthenticated request, in bytes.
const smallRequest = 4096

// securityHeaders are set on every response. They omit Strict-Transport-Security, which would apply to all ports of the
// host, and so to the balanced site too.
var securityHeaders = map[string]string{
	"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
		"font-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
	"Cross-Origin-Opener-Policy":   "same-origin",
	"Cross-Origin-Resource-Policy": "same-origin",
	"Referrer-Policy":              "no-referrer",
	"X-Content-Type-Options":       "nosniff",
	"Cache-Control":                "no-store",
}

// Routes lists the console's own routes, for generating openapi.json. Their handlers must not be called.
func Routes() []control.Route {
	var c Console
	return slices.Concat(c.publicRoutes(), c.privateRoutes())
}

// publicRoutes returns the routes that need no login.
func (c *Console) publicRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /console/state",
			Name:    "getState",
			Role:    control.Reader,
			Summary: "Show who is logged in (needs no login)",
		}, c.state),
		control.Typed(control.Op{
			Pattern: "POST /console/setup",
			Name:    "setUp",
			Role:    control.Reader,
			Secret:  true,
			Limit:   smallRequest,
			Summary: "Create the first administrator, and log in (needs no login)",
		}, c.setUp),
		control.Typed(control.Op{
			Pattern: "POST /console/login",
			Name:    "logIn",
			Role:    control.Reader,
			Secret:  true,
			Limit:   smallRequest,
			Summary: "Log in (needs no login)",
		}, c.logIn),
		control.Typed(control.Op{
			Pattern: "POST /console/login/kerberos",
			Name:    "logInByTicket",
			Role:    control.Reader,
			Secret:  true,
			Limit:   smallRequest,
			Summary: "Log in with a Kerberos ticket, by SPNEGO (needs no login)",
		}, c.logInByTicket),
	}
}

func (c *Console) privateRoutes() []control.Route {
	return slices.Concat(c.sessionRoutes(), c.userRoutes(), c.passwordRoutes(), c.totpRoutes(), c.tokenRoutes(), c.auditRoutes(), c.siteRoutes())
}

func (c *Console) handler() http.Handler {
	mux := http.NewServeMux()
	for _, route := range c.publicRoutes() {
		mux.Handle(route.Pattern, control.Handler([]control.Route{route}, nil))
	}

	mux.Handle("/console/", c.loggedIn(control.Gate{Routes: c.privateRoutes(), Record: c.record}.Handler()))
	mux.Handle("/v1/", c.loggedIn(c.proxy()))
	mux.Handle("/metrics", c.loggedIn(c.proxy()))
	mux.Handle("/", builtPage())

	suffix := cookieSuffix(c.options)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range securityHeaders {
			w.Header().Set(name, value)
		}

		if err := checkOrigin(r); err != nil {
			refuse(w, err)
			return
		}

		v := &visit{w: w, r: r, from: addressOf(r.RemoteAddr), cookieSuffix: suffix}
		mux.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), visitKey{}, v)))
	})
}

// checkOrigin rejects cross-site request forgery with two checks: the browser's origin headers, and a JSON content
// type, which no HTML form can send.
func checkOrigin(r *http.Request) *control.Error {
	if new(http.CrossOriginProtection).Check(r) != nil {
		message := "the request comes from another site"
		if r.Header.Get("Sec-Fetch-Site") == "" { // an old browser, whose Origin was compared with Host
			message += ", or through a proxy that changes the Host header"
		}
		return control.Refuse(http.StatusForbidden, message)
	}

	if _, ok := bearer(r); ok || r.Method == http.MethodGet || r.Method == http.MethodHead {
		return nil
	}

	if media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); media != "application/json" {
		return control.Invalid("Content-Type", "Content-Type: expected application/json")
	}

	return nil
}

func refuse(w http.ResponseWriter, e *control.Error) { control.Answer(w, e.Status, e) }

// refusal returns an API error with a specific code, which the web page translates.
func refusal(status int, code, message string) *control.Error {
	return &control.Error{Status: status, Code: code, Message: message}
}
