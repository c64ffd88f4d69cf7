package forward

import (
	"net/http"

	"github.com/drover-lvs/drover/internal/proxy/cache"
	"github.com/drover-lvs/drover/internal/proxy/message"
)

// Cache returns the handler's cache, which outlives reloads.
func (h *Handler) Cache() *cache.Cache { return &h.cache }

// cacheable reports whether the cache may answer the request.
func (x *exchange) cacheable() bool {
	r := x.Request
	return x.actions.Cache != nil && isGetOrHead(r.Method) && upgradeOf(r) == "" && !x.peer.isPrivate()
}

func isGetOrHead(method string) bool {
	return method == http.MethodGet || method == http.MethodHead
}

// serveCached answers through the cache. Header edits, error pages, gzip and the persistence cookie
// are applied behind it, so it never stores them.
func (x *exchange) serveCached() {
	x.prepare(x.Request)
	x.cachedFields = append(x.cachedFields[:0], x.fields...) // a fetch prepares x.fields again

	r := &x.cached
	*r = cache.Request{
		Request:      x.Request,
		Route:        &x.request,
		Site:         x.Site,
		Actions:      x.actions,
		Path:         x.Path,
		ServerHost:   x.host,
		ServerTarget: x.target,
		Fields:       x.cachedFields,
		Origin:       (*origin)(x),
	}

	if p := x.config.pools[x.Pool]; p != nil {
		r.OwnCookie = p.Cookie
	}

	// A script gets the user as REMOTE_USER, so its response may depend on the user.
	if x.request.Script.Name != "" {
		r.User = x.User
	}

	x.Cache = x.handler.cache.Serve(&x.out, r)
}

// origin is an exchange as the cache sees it.
type origin exchange

func (o *origin) Fetch(w message.ResponseWriter, r *message.Request) { (*exchange)(o).fetch(w, r) }

func (o *origin) Failed() bool { return o.out.own }

func (o *origin) Recover() {
	o.attempt.recovered = true
	o.out.own = false
	o.detour.failing = false
	o.out.cookie = ""
}
