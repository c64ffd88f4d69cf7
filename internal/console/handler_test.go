package console

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// TestRoles calls every route as everybody. A route that is not listed here must be for administrators.
func TestRoles(t *testing.T) {
	t.Parallel()

	public := strings.Fields("getState setUp logIn logInByTicket")
	personal := strings.Fields("logOut touchSession listSessions endSession endOtherSessions changePassword offerTOTPKey enableTOTP disableTOTP")
	proxies := map[string]string{"viewer": "listProxies getProxy", "operator": "listProxies getProxy setProxyOverride"}

	s := newSite(t)
	admin := s.admin()
	callers := map[string]*browser{
		"stranger": s.browser(), "token": admin.program(NewToken{"all", control.Administrator, nil, 1}),
		"viewer": admin.add("viewer", control.Reader), "operator": admin.add("operator", control.Operator), "admin": admin,
	}

	for name, b := range callers {
		user := name != "stranger" && name != "token"
		for _, route := range Routes() {
			if user && b.call("GET /v1/whoami", nil) != "ok" {
				b.logIn("ok", name, password)
			}

			want := name == "admin" || slices.Contains(public, route.Op.Name) || user && slices.Contains(personal, route.Op.Name) ||
				slices.Contains(strings.Fields(proxies[name]), route.Op.Name)
			code := b.call(route.Pattern, nil)
			if want == (code == "unauthorized" || code == "forbidden") || code == "internal" {
				t.Errorf("%s as %s: %s", route.Pattern, name, code)
			}
		}
	}
}

func TestBadInputChangesNothing(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	admin.add("ops", control.Operator)

	before := s.text("accounts.json")
	admin.want("invalid", "POST /console/users", NewUser{"x", control.Root, password})
	admin.want("name_taken", "POST /console/users", NewUser{"ops", control.Reader, password})
	admin.want("name_taken", "POST /console/users", NewUser{"root", control.Reader, password})
	admin.want("bad_name", "POST /console/users", NewUser{"token:x", control.Reader, password})
	admin.want("invalid", "PUT /console/users", UserChange{Name: "ops", Role: control.Root})
	admin.want("not_found", "PUT /console/users", UserChange{Name: "x", Role: control.Reader})
	admin.want("conflict", "PUT /console/users", UserChange{Name: "admin", Role: control.Reader})
	admin.want("conflict", "DELETE /console/users?name=admin", nil)
	admin.want("invalid", "POST /console/tokens", NewToken{"x", control.Reader, nil, 0})
	admin.want("invalid", "POST /console/tokens", NewToken{"x", control.Reader, nil, 367})
	admin.want("invalid", "POST /console/tokens", NewToken{"x", control.Root, nil, 1})
	admin.want("invalid", "POST /console/tokens", NewToken{"x", control.Reader, []string{"/metric"}, 1})
	admin.logIn("too_large", "admin", strings.Repeat("x", 5000))
	must.NoError(t, s.store.save(s.store.read()))
	equal(t, "accounts", before, s.text("accounts.json"))
}

func TestTokens(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	scoped := admin.program(NewToken{"scoped", control.Reader, []string{"/v1/whoami"}, 1})
	revoked := admin.program(NewToken{"revoked", control.Operator, nil, 1})
	orphan := admin.add("leaver", control.Administrator).program(NewToken{"orphan", control.Reader, nil, 1})

	equal(t, "prefix", "Bearer drover_", scoped.header.Get("Authorization")[:14])
	seen := get[http.Header](revoked, "GET /v1/whoami", nil)
	equal(t, "what the director sees", "token:revoked operate", seen.Get("Drover-User")+" "+seen.Get("Drover-Role")+seen.Get("Authorization"))
	scoped.want("forbidden", "GET /metrics", nil).want("forbidden", "GET /v1/whoami/../status", nil)
	admin.want("ok", "DELETE /console/tokens?name=revoked", nil).want("ok", "DELETE /console/users?name=leaver", nil)
	revoked.reads("unauthorized")
	orphan.reads("unauthorized")
	scoped.reads("ok")
	equal(t, "tokens", []Token{{
		Name: "scoped", Role: control.Reader, Paths: []string{"/v1/whoami"}, By: "admin", Expires: s.now().AddDate(0, 0, 1), LastUsed: Use{s.now(), "127.0.1.2"},
	}}, get[[]Token](admin, "GET /console/tokens", nil))
	s.pass(25 * time.Hour)
	scoped.reads("unauthorized")
}

// TestTokenOfAProxy: a single sign-on proxy adds its own bearer token to each request of a browser.
func TestTokenOfAProxy(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	stranger := s.browser()

	admin.header = http.Header{"Authorization": {"Bearer eyJ.proxy"}, "Content-Type": {"application/json"}}
	stranger.header = admin.header.Clone()
	admin.reads("ok")
	stranger.reads("unauthorized")
	admin.header.Set("Content-Type", "text/plain")
	admin.want("invalid", "POST /console/logout", nil)
	admin.header.Set("Authorization", "Bearer drover_revoked")
	admin.reads("unauthorized")
}

func TestCrossSiteRequests(t *testing.T) {
	t.Parallel()

	admin := newSite(t).admin()
	for _, row := range []struct{ header, value, want string }{
		{"Sec-Fetch-Site", "cross-site", "forbidden"},
		{"Sec-Fetch-Site", "same-site", "forbidden"},
		{"Origin", "https://shop.example", "forbidden"},
		{"Content-Type", "text/plain", "invalid"},
		{"Content-Type", "", "invalid"},
	} {
		admin.header = http.Header{"Content-Type": {"application/json"}}
		admin.header.Set(row.header, row.value)
		admin.want(row.want, "POST /console/logout", nil).want(row.want, "DELETE /v1/drain", nil).logIn(row.want, "admin", password)
	}
}

func TestHeaders(t *testing.T) {
	t.Parallel()

	admin := newSite(t).admin()
	for _, path := range []string{"/v1/whoami", "/console/state", "/missing", "/"} {
		admin.call("GET "+path, nil)
		h := admin.last.Header
		policy := h.Get("Content-Security-Policy")
		if !strings.HasPrefix(policy, "default-src 'none'; script-src 'self';") || strings.Contains(policy, "unsafe") ||
			!strings.Contains(policy, "frame-ancestors 'none'") || h.Get("X-Content-Type-Options") != "nosniff" ||
			(h.Get("Cache-Control") == "no-store") == (path == "/") {
			t.Errorf("%s: %v", path, h)
		}
	}

	equal(t, "the page was compressed", true, admin.last.Uncompressed)
	admin.header.Set("If-None-Match", admin.last.Header.Get("ETag"))
	equal(t, "status", http.StatusNotModified, admin.want("ok", "GET /", nil).last.StatusCode)
}

func TestProxyNamesTheUser(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	viewer := s.admin().add("viewer", control.Reader)
	viewer.header = http.Header{
		"Drover-User": {"admin"}, "Drover-Role": {"administer"}, "Drover-From": {"192.0.2.1"}, "X-Forwarded-For": {"192.0.2.1"},
		"Connection": {"Drover-User, Drover-Role, Drover-From"}, "Drover-Reason": {"why"},
	}

	equal(t, "what the director sees", http.Header{
		"Drover-User": {"viewer"}, "Drover-Role": {"read"}, "Drover-From": {"127.0.1.2"}, "Drover-Reason": {"why"},
		"Accept-Encoding": {"gzip"}, "Connection": {"close"},
	}, get[http.Header](viewer, "GET /v1/whoami", nil))

	viewer.header.Del("Connection")
	viewer.want("forbidden", "GET /console/users", nil)
	must.NoError(t, os.Remove(s.file("director.sock")))
	viewer.reads("director_down")
}
