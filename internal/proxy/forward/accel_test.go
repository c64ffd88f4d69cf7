package forward

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// TestHeadersOverReroutes follows a download from an application to a store. Package test/convert compares more with nginx.
func TestHeadersOverReroutes(t *testing.T) {
	for name, row := range map[string]struct {
		store string // its status line
		want  http.Header
	}{
		"file": {"200 OK", http.Header{
			"Cache-Control":       {"private", "max-age=1"},
			"Content-Disposition": {"attachment"},
			"Content-Type":        {"text/csv; charset=gbk"},
			"Set-Cookie":          {"a=1"},
			"Servers":             {"app store"},
		}},
		"error page": {"404 Not Found", http.Header{"Set-Cookie": {"a=1"}, "Servers": {"store page"}}},
	} {
		inMemory(t, name, func(r *rig) {
			r.site.Default.AccelRedirect = new(true)
			r.site.Rules = []model.Rule{{
				When: []model.Condition{{On: model.Label}},
				Actions: model.Actions{
					ErrorPages: []model.ErrorPage{{Statuses: []int{404}, Intercept: true, Reroute: &model.Target{URI: "/page"}}},
					ResponseHeaders: []model.HeaderEdit{
						{Op: model.Remove, Name: "Content-Disposition"},
						{Op: model.Remove, Name: "Who"},
						{Op: model.Remove, Name: "Date"},
						{Op: model.Set, Name: "Servers", Value: "{previous.Who} {upstream.Who}"},
					},
				},
			}}

			answers := map[string]string{
				"/": "200 OK|Who: app|X-Accel-Redirect: /store|X-Accel-Charset: gbk|Content-Length: 9|Content-Type: a/b|" +
					"Content-Disposition: attachment|Cache-Control: private|Set-Cookie: a=1",
				"/store": row.store + "|Who: store|X-Accel-Expires: 1|Content-Type: text/csv|Content-Disposition: inline|Cache-Control: max-age=1",
				"/page":  "200 OK|Who: page",
			}
			r.addRawServer(func(w *wire) {
				path := strings.Fields(w.head())[1]
				w.send("HTTP/1.0 " + answers[path] + "||")
			})

			r.check("header", r.get("/").header, row.want)
		})
	}
}

func TestAccelLimitRate(t *testing.T) {
	for ignored, want := range map[string]time.Duration{model.AccelCharset: 4 * time.Second, model.AccelLimitRate: 0} {
		inMemory(t, ignored, func(r *rig) {
			film := strings.Repeat("x", 500_000)
			r.site.Default.AccelRedirect = new(true)
			r.site.Default.AccelIgnore = []string{ignored}
			r.site.Rules = []model.Rule{{
				When:    []model.Condition{{On: model.Label}},
				Actions: model.Actions{Files: &model.Files{Root: filepath.Dir(r.file("film", film))}},
			}}

			r.addServer(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set(model.AccelRedirect, "/film")
				w.Header().Set(model.AccelLimitRate, "100000")
			})

			start := time.Now()
			r.check("whole", r.get("/").body == film, true)
			r.check("time", time.Since(start).Truncate(time.Second), want)
		})
	}
}

// nginx ignores these headers in the answer to an auth_request.
func TestAuthServerSetsNoCharset(t *testing.T) {
	inMemory(t, "", func(r *rig) {
		r.site.Default.AccelRedirect = new(true)
		r.site.Guards.AuthRequest = &model.AuthRequest{URI: "/auth"}
		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			if q.URL.Path == "/auth" {
				w.Header().Set(model.AccelCharset, "gbk")
			}
		})

		r.check("type", r.get("/").header.Get("Content-Type"), "text/html")
	})
}

func TestUpstreamHeaderEndsWithItsPool(t *testing.T) {
	inMemory(t, "", func(r *rig) {
		r.useSite(`pool web; accel_redirect; request_header X-Var "[{upstream.Content-Type}]"`)
		r.addEcho()

		r.check("body", r.get("/", "X-Accel: /ok").body, "GET /ok []")
	})
}
