package forward

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func login(pair string) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(pair))
}

func whenPath(pattern string, more ...model.Condition) []model.Condition {
	return append(more, model.Condition{On: model.Path, Patterns: []string{pattern}})
}

// needPassword gives the site the users ann and bob, with the passwords a and a:b.
func (r *rig) needPassword() (file string) {
	file = r.file("users", "ann:{PLAIN}a:comment\n")
	r.site.Guards.BasicAuth = &model.BasicAuth{Realm: `"Staff"`, File: file, Users: []model.User{{Name: "bob", Hash: "{PLAIN}a:b"}}}
	return file
}

func TestBasicAuth(t *testing.T) {
	for name, c := range map[string]struct{ header, user string }{
		"a user of the file":    {login("ann:a"), "ann"},
		"a colon in a password": {login("bob:a:b"), "bob"},
		"other spelling":        {"Authorization: basic   YW5uOmE", "ann"},
		"no header":             {"Accept: */*", ""},
		"wrong password":        {login("ann:b"), ""},
		"no colon":              {login("ann"), ""},
		"not base 64":           {"Authorization: Basic YW5uOmE*", ""},
		"another scheme":        {"Authorization: Bearer YW5uOmE=", ""},
		"two headers":           {login("ann:a") + "|" + login("root:x"), ""},
	} {
		inMemory(t, name, func(r *rig) {
			r.addMirror()
			r.needPassword()
			got := r.get("/", c.header)

			want := `401 [Basic realm="\"Staff\""]`
			if c.user != "" {
				want = "200 []"
			}

			r.check("response", fmt.Sprint(got.status, " ", got.header["Www-Authenticate"]), want)
			r.check("user", (<-r.records).User, c.user)
		})
	}

	inMemory(t, "a file that can't be read", func(r *rig) {
		file := r.needPassword()
		r.must(os.Remove(file))
		r.check("missing", r.get("/", login("bob:a:b")).status, 403)
		r.check("warnings", len(r.handler.config.Load().Warnings()), 1)
		r.must(os.Mkdir(file, 0o700))
		r.check("a folder", r.get("/", login("ann:a")).status, 500)
	})

	inMemory(t, "each guard needs its own user", func(r *rig) {
		r.addMirror()
		r.needPassword()
		admins := &model.BasicAuth{Realm: "Admins", Users: r.site.Guards.BasicAuth.Users}
		r.site.Rules = []model.Rule{{When: whenPath("/admin"), Guards: model.Guards{BasicAuth: admins}}}
		r.check("ann", r.get("/admin", login("ann:a")).header.Get("Www-Authenticate"), `Basic realm="Admins"`)
		r.check("bob", r.get("/admin", login("bob:a:b")).status, 200)
	})

	inMemory(t, "a hit needs the password too", func(r *rig) {
		r.addCountingServer("")
		r.needPassword()
		r.site.Default.RequestHeaders = []model.HeaderEdit{{Op: model.Remove, Name: "Authorization"}}
		r.check("bodies", r.get("/", login("ann:a")).body+r.get("/", login("ann:a")).body, "11")
		r.check("status", r.get("/").status, 401)
	})

	inMemory(t, "the redirect to https comes first", func(r *rig) {
		r.needPassword()
		r.site.Canonical = "https://example.com"
		r.check("status", r.get("/").status, 301)
	})

	inMemory(t, "an error page behind the same guard", func(r *rig) {
		r.addServer(func(http.ResponseWriter, *http.Request) { r.Error("the server got a request") })
		r.needPassword()
		r.site.Default.ErrorPages = []model.ErrorPage{{Statuses: []int{401}, Reroute: &model.Target{URI: "/401.html"}}}
		got := r.get("/", login("ann:b"))
		r.check("response", fmt.Sprint(got.status, len(got.header["Www-Authenticate"])), "401 1")
	})
}
