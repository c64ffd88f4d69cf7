package control

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"unicode"
)

// A Caller is who sent a request, from where and why.
type Caller struct {
	Name     string `json:"user"`
	From     string `json:"from,omitempty"` // a local process, or the address that a delegate reports
	Via      string `json:"via,omitempty"`  // the delegate that acted for the user
	Role     Role   `json:"role"`           // read, operate, administer or root
	Reason   string `json:"reason,omitempty"`
	Delegate bool   `json:"-"` // may act for others
}

// The request headers that describe a caller. Any client may send HeaderReason. The others are for delegates, which are
// clients that may act for other users. Values may be percent-encoded.
const (
	HeaderReason = "Drover-Reason"
	HeaderUser   = "Drover-User"
	HeaderFrom   = "Drover-From"
	HeaderRole   = "Drover-Role"
)

// longestHeader is the maximum length of each caller header's value, in bytes.
const longestHeader = 1000

type (
	callerKey struct{}
	sentKey   struct{}
)

// WithCaller returns a context that carries a caller whom a middleware has authenticated. A Gate uses that caller
// instead of the socket's peer credentials.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, &c)
}

// CallerOf returns the caller of the request that ctx belongs to, or the zero Caller.
func CallerOf(ctx context.Context) Caller {
	if c, ok := ctx.Value(callerKey{}).(*Caller); ok {
		return *c
	}
	return Caller{}
}

// OnBehalf returns a context that makes a Client send its requests on behalf of the user c. The daemon accepts that
// only from a delegate (see Grant.Delegate).
func OnBehalf(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, sentKey{}, c)
}

// WithReason returns a context that makes a Client send a reason with its requests, for the audit log.
func WithReason(ctx context.Context, reason string) context.Context {
	c, _ := ctx.Value(sentKey{}).(Caller)
	c.Reason = reason
	return OnBehalf(ctx, c)
}

// writeHeaders sets the headers for the user and reason that OnBehalf and WithReason have stored in ctx.
func writeHeaders(ctx context.Context, h http.Header) {
	c, _ := ctx.Value(sentKey{}).(Caller)
	if c.Reason != "" {
		h.Set(HeaderReason, url.PathEscape(c.Reason))
	}

	if c.Name != "" {
		h.Set(HeaderUser, url.PathEscape(c.Name))
		h.Set(HeaderFrom, url.PathEscape(c.From))
		h.Set(HeaderRole, c.Role.String())
	}
}

// readHeaders updates c from the request headers: the reason and, if c is a delegate, the user that it acts for. That
// user never gets a higher role than the delegate has, and is never root.
func (c *Caller) readHeaders(h http.Header) error {
	said := map[string]string{}
	for _, name := range []string{HeaderReason, HeaderUser, HeaderFrom, HeaderRole} {
		text := h.Get(name)
		if decoded, err := url.PathUnescape(text); err == nil {
			text = decoded
		}

		if len(text) > longestHeader {
			return Invalid(name, "%s: expected at most %d bytes", name, longestHeader)
		}

		said[name] = OneLine(text)
	}

	c.Reason = cmp.Or(said[HeaderReason], c.Reason)

	switch {
	case len(h.Values(HeaderUser))+len(h.Values(HeaderFrom))+len(h.Values(HeaderRole)) == 0:
		return nil
	case !c.Delegate:
		return Refuse(http.StatusForbidden, c.Name+" may not act for other users").At(HeaderUser)
	case said[HeaderUser] == "":
		return Invalid(HeaderUser, "%s: expected the name of the user that you act for", HeaderUser)
	}

	var role Role
	if err := role.UnmarshalText([]byte(said[HeaderRole])); err != nil {
		return Invalid(HeaderRole, "%v", err)
	}

	*c = Caller{
		Name:   said[HeaderUser],
		From:   cmp.Or(said[HeaderFrom], c.From),
		Via:    c.Name,
		Role:   min(role, c.Role, Administrator),
		Reason: c.Reason,
	}

	return nil
}

// OneLine makes untrusted text safe for logs and terminals. It replaces non-graphic characters with spaces, and
// truncates the text to longestHeader bytes.
func OneLine(text string) string {
	if len(text) > longestHeader {
		text = strings.ToValidUTF8(text[:longestHeader-len("...")], "") + "..."
	}

	return strings.Map(func(c rune) rune {
		if !unicode.IsGraphic(c) {
			return ' '
		}
		return c
	}, text)
}
