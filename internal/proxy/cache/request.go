package cache

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A Request is a GET or HEAD that has passed its guards.
type Request struct {
	*message.Request // as the client sent it

	Route     *route.Request
	Site      *model.Site
	Actions   *route.Actions // with a Cache
	Path      string         // as in route.Match
	OwnCookie string         // the name of the pool's persistence cookie, which identifies no visitor
	Origin    Origin

	// The request as the server gets it, after the rule's edits. These decide the response, so they decide its reuse.
	ServerHost, ServerTarget string
	Fields                   message.Header
	User                     string // of a FastCGI script, which gets it without a header
}

// An Origin asks the servers.
type Origin interface {
	// Fetch must panic if the response is cut.
	Fetch(message.ResponseWriter, *message.Request)
	// Failed reports whether the response that it writes is the proxy's own error.
	Failed() bool
	// Recover says that a stored response replaces the one that it writes.
	Recover()
}

// addressOf returns the address that the client asked for, whatever the rules have made of it. path is its clean path.
func addressOf(r *route.Request, path string) address {
	query := r.Query
	if r.OriginalURI != "" {
		_, query, _ = strings.Cut(r.OriginalURI, "?")
	}
	return address{route.HostName(r.Host), path, query}
}

// anyHolds reports whether one of the texts is neither empty nor 0.
func (r *Request) anyHolds(templates []route.Template) bool {
	return slices.ContainsFunc(templates, func(t route.Template) bool {
		text := t.Expand(r.Route)
		return text != "" && text != "0"
	})
}

// forbidsStoring reports whether a no_store template holds for a response with this header.
func (r *Request) forbidsStoring(h *message.Header) bool {
	if r.Actions.CacheNoStoreLate == nil {
		return false
	}

	r.Route.ResponseHeader = h
	r.Route.UpstreamHeader = *h
	return r.anyHolds(r.Actions.CacheNoStoreLate)
}

// variant returns all that must be equal for two requests to share a response, apart from the response's Vary.
func (r *Request) variant() string {
	key := make([]byte, 0, 512)
	add := func(text string) { key = append(binary.AppendUvarint(key, uint64(len(text))), text...) }
	for _, part := range [...]string{r.Actions.Key, r.Route.Listener, r.Route.Scheme, r.Host, r.Route.OriginalURI, r.ServerHost, r.ServerTarget, r.User} {
		add(part)
	}

	if r.Actions.Cache.Key != "" {
		add(r.Actions.CacheKey.Expand(r.Route))
	}

	for _, param := range r.Actions.Params {
		if slices.ContainsFunc(personal, param.Uses) {
			add(param.Expand(r.Route))
		}
	}

	names := make([]string, 0, 8)
	for _, f := range r.Fields {
		if r.isKeyed(f.Name) {
			names = append(names, f.Name)
		}
	}

	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		add(name)
		add(r.field(name))
	}

	return r.Text.Copy(key)
}

// personal are the variables by which a FastCGI parameter can tell a script more than the URL and the client's address.
var personal = []string{"auth", "cookie", "group", "header", "label", "map", "previous", "sni", "user"}

// isKeyed reports whether a header is part of the key. The key has the headers that change the URL or the method that
// an application sees, and the headers that the rule sets. The client's address and a request's ID are left out: each
// request has its own.
func (r *Request) isKeyed(name string) bool {
	switch name {
	case "X-Forwarded-For", "X-Real-Ip":
		return false
	case "Forwarded", "X-Host", "X-Original-Url", "X-Rewrite-Url", "X-Http-Method", "X-Http-Method-Override", "X-Method-Override":
		return true
	}

	return strings.HasPrefix(name, "X-Forwarded-") || slices.ContainsFunc(r.Actions.RequestEdits, func(e route.Edit) bool {
		return e.Name == name && !e.Value.Is("request_id")
	})
}

// field returns all values of a header that the server gets. The result for an absent header differs from that for an
// empty one.
func (r *Request) field(name string) string {
	if !r.Fields.Has(name) {
		return absent
	}
	return r.Fields.Join(name, ", ")
}

// absent is no valid value of a header.
const absent = "\n"

// selecting returns the request's values of the headers that a response varies on.
func (r *Request) selecting(vary []string) (fields message.Header) {
	for _, name := range vary {
		fields.Add(name, strings.Clone(r.field(name)))
	}
	return fields
}

// selects reports whether the request has the same values (RFC 9111, Section 4.1).
func (r *Request) selects(fields message.Header) bool {
	for _, f := range fields {
		if r.field(f.Name) != f.Value {
			return false
		}
	}
	return true
}

// An identity is what a request reveals to the server about its visitor.
type identity int

const (
	anonymous  identity = iota
	known               // by a cookie, or by a header that looks like a credential
	authorized          // by the Authorization header
)

var credentialWords = []string{"auth", "token", "key", "session", "secret", "jwt", "cert", "assertion", "-user"}

func (r *Request) identity() identity {
	id := anonymous
	for _, f := range r.Fields {
		switch {
		case f.Name == "Authorization":
			return authorized
		case id == known:
		case f.Name == "Cookie" && hasOtherCookie(f.Value, r.OwnCookie), looksLikeCredential(f.Name):
			id = known
		}
	}

	return id
}

func hasOtherCookie(line, own string) bool {
	for pair := range strings.SplitSeq(line, ";") {
		pair = strings.TrimSpace(pair)
		if name, _, _ := strings.Cut(pair, "="); pair != "" && (own == "" || name != own) {
			return true
		}
	}

	return false
}

func looksLikeCredential(name string) bool {
	if name == "Priority" || name == "Upgrade-Insecure-Requests" {
		return false
	}

	for _, prefix := range [...]string{"Accept", "Sec-", "If-", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "User-Agent", "Referer", "Cookie"} {
		if strings.HasPrefix(name, prefix) { // what each browser sends
			return false
		}
	}

	name = strings.ToLower(name)
	return slices.ContainsFunc(credentialWords, func(word string) bool { return strings.Contains(name, word) })
}
