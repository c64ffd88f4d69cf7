package console

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/control"
)

// A visit holds the HTTP request, its response writer and the client's address, for routes that need more than the JSON
// body.
type visit struct {
	w            http.ResponseWriter
	r            *http.Request
	from         netip.Addr
	cookieSuffix string // of this console
}

type visitKey struct{}

func visitOf(ctx context.Context) *visit { return ctx.Value(visitKey{}).(*visit) }

func addressOf(remote string) netip.Addr {
	a, _ := netip.ParseAddrPort(remote) // from a TCP socket
	return a.Addr().Unmap()
}

func (v *visit) sessionID() string { return digest(v.cookie(sessionCookie)) }

// bearer returns the token that authenticates the request. Beside a session cookie, only a token in
// the console's own form counts, because single sign-on proxies add theirs to a browser's requests.
func bearer(r *http.Request) (token string, ok bool) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	hasSession := slices.ContainsFunc(r.Cookies(), func(c *http.Cookie) bool {
		return strings.HasPrefix(c.Name, sessionCookie)
	})
	return token, strings.EqualFold(scheme, "Bearer") && (!hasSession || strings.HasPrefix(token, tokenPrefix))
}

// loggedIn wraps next so that only requests with a valid session or token reach it. It puts the caller into the
// request's context.
func (c *Console) loggedIn(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, err := c.authenticate(visitOf(r.Context()))
		if err != nil {
			w.Header().Set("WWW-Authenticate", "Bearer")
			refuse(w, err)
			return
		}

		if conn, ok := r.Context().Value(connKey{}).(net.Conn); ok {
			c.connections.markLoggedIn(conn)
		}

		next.ServeHTTP(w, r.WithContext(control.WithCaller(r.Context(), caller)))
	})
}

func (c *Console) authenticate(v *visit) (control.Caller, *control.Error) {
	if token, ok := bearer(v.r); ok {
		return c.tokenCaller(v, token)
	}

	var caller control.Caller
	c.sessions.with(v.sessionID(), func(s *session) {
		if !c.alive(s) {
			return
		}

		caller = control.Caller{Name: s.User, From: v.from.String(), Role: c.store.user(s.User).Role}
		// An open page keeps reading by itself. That counts as activity only for viewers, such as a screen on the wall.
		if v.r.Method != http.MethodGet || caller.Role == control.Reader {
			s.Active = c.now()
		}
	})

	if caller.Role == 0 {
		return caller, control.Refuse(http.StatusUnauthorized, "log in first, or send an API token")
	}

	return caller, nil
}

// State tells the console's web page which screen to show first: the initial set-up, the login, or the console itself.
type State struct {
	Host       string `json:"host"`
	NeedsSetup bool   `json:"needs_setup"`
	Directory  bool   `json:"directory,omitempty"`     // users of a directory can log in
	Kerberos   bool   `json:"kerberos,omitempty"`      // also by ticket
	User       *User  `json:"user,omitempty"`          // absent without a login
	Previous   Use    `json:"previous_login,omitzero"` // the user's login before this one
}

func (c *Console) state(ctx context.Context, _ control.None) (State, error) {
	state := State{
		Host:       c.options.Name,
		NeedsSetup: c.store.empty(),
		Directory:  c.directory.On(),
		Kerberos:   c.directory.Kerberos(),
	}

	c.sessions.with(visitOf(ctx).sessionID(), func(s *session) {
		if c.alive(s) {
			state.User = new(c.store.user(s.User).public(s.User))
			state.Previous = s.previous
		}
	})

	return state, nil
}
