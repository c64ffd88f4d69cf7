package forward

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// addAuthServer guards the site as Authelia's manual does for nginx. Its one server answers the
// questions, which it collects, and otherwise repeats the request.
func (r *rig) addAuthServer(answer http.HandlerFunc) (questions chan string) {
	questions = make(chan string, 10)
	r.site.Guards.AuthRequest = &model.AuthRequest{URI: "/authz"}
	r.site.Default.RequestHeaders = []model.HeaderEdit{{Op: model.Set, Name: "Remote-User", Value: "{auth.remote-user}"}}

	r.site.Rules = []model.Rule{{
		When:   whenPath("/authz", model.Condition{On: model.Label, Patterns: []string{model.Internal}}),
		Guards: model.Guards{Limit: &model.Limit{Requests: 1, Per: 1 << 50}},
		Actions: model.Actions{
			Rewrite: "/api/authz", RequestHeaders: []model.HeaderEdit{{Op: model.Set, Name: "X-Original", Value: "{method} {original_uri}"}},
		},
	}}

	r.addServer(func(w http.ResponseWriter, q *http.Request) {
		body, _ := io.ReadAll(q.Body)
		seen := fmt.Sprint(q.Method, " ", q.RequestURI, " ", string(body), q.Header["Remote-User"])
		if q.URL.Path != "/api/authz" {
			fmt.Fprint(w, seen)
			return
		}

		questions <- fmt.Sprint(seen, q.Header["X-Original"], q.Header["Cookie"], q.Header["Content-Length"], q.Header["If-Match"], q.Header["Upgrade"])
		answer(w, q)
	})

	return questions
}

func admitAnn(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Remote-User", "ann") }

func TestAuthRequestStatuses(t *testing.T) {
	for status, want := range map[int]string{
		200: "200 []", 202: "200 []", 204: "200 []", 401: "401 [Bearer]", 403: "403 []", 302: "500 []", 404: "500 []", 503: "500 []",
	} {
		inMemory(t, fmt.Sprint(status), func(r *rig) {
			r.addAuthServer(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(http.StatusEarlyHints)
				w.Header().Set("Www-Authenticate", "Bearer")
				w.WriteHeader(status)
			})

			got := r.get("/")
			r.check("response", fmt.Sprint(got.status, " ", got.header["Www-Authenticate"]), want)
		})
	}
}

func TestAuthRequest(t *testing.T) {
	inMemory(t, "what each server gets", func(r *rig) {
		questions := r.addAuthServer(admitAnn)
		r.site.Default.ResponseHeaders = []model.HeaderEdit{{Op: model.Set, Name: "Remote-User", Value: "{auth.Remote-User}"}}

		for range 2 { // the question's rule has a limit of one
			got := r.send("POST /a?b HTTP/1.1|Host: a|Cookie: c=d|If-Match: e|Remote-User: root|Content-Length: 4||body")
			r.check("question", <-questions, "GET /api/authz [][POST /a?b] [c=d] [] [] []")
			r.check("request", got.body+got.header.Get("Remote-User"), "POST /a?b body[ann]ann")
			r.check("record", (<-r.records).Request.Method, "POST")
		}
	})

	inMemory(t, "a WebSocket's question is no upgrade", func(r *rig) {
		questions := r.addAuthServer(admitAnn)
		r.get("/", "Connection: upgrade", "Upgrade: websocket")
		r.check("question", <-questions, "GET /api/authz [][GET /] [] [] [] []")
	})

	inMemory(t, "a refusal leads to the login page", func(r *rig) {
		r.addAuthServer(func(w http.ResponseWriter, q *http.Request) {
			http.Redirect(w, q, "https://login.example/?rd=a", http.StatusUnauthorized)
		})
		r.site.Default.ErrorPages = []model.ErrorPage{{Statuses: []int{401}, Intercept: true, Redirect: "{auth.Location}"}}
		got := r.get("/")
		r.check("response", fmt.Sprint(got.status, " ", got.header.Get("Location")), "302 https://login.example/?rd=a")
	})

	inMemory(t, "an error page gives no consent", func(r *rig) {
		r.addAuthServer(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
		r.site.Default.ErrorPages = []model.ErrorPage{{Statuses: []int{502}, File: r.file("sorry.html", "sorry"), Status: 200}}
		r.check("status", r.get("/").status, 500)
	})

	inMemory(t, "an endless body", func(r *rig) {
		r.addAuthServer(func(w http.ResponseWriter, _ *http.Request) {
			for err := error(nil); err == nil; {
				_, err = io.WriteString(w, strings.Repeat("x", 8<<10))
			}
		})
		r.check("body", r.send("GET / HTTP/1.0||").body, "GET / []")
	})

	inMemory(t, "a reroute asks no second time", func(r *rig) {
		questions := r.addAuthServer(admitAnn)
		r.site.Rules = append(r.site.Rules,
			model.Rule{When: whenPath("/old"), Actions: model.Actions{Reroute: &model.Target{URI: "/new"}}},
			model.Rule{When: whenPath("/new"), Guards: model.Guards{AuthRequest: &model.AuthRequest{URI: "/authz"}}})
		r.check("body", r.get("/old").body, "GET /new [ann]")
		r.check("questions", len(questions), 1)
	})

	inMemory(t, "two questions add up", func(r *rig) {
		questions := r.addAuthServer(func(w http.ResponseWriter, q *http.Request) { w.Header().Set("X-"+q.URL.RawQuery, "1") })
		r.site.Rules[0].Actions.Rewrite = "/api/authz?{query}"
		r.site.Rules = append(r.site.Rules, model.Rule{When: whenPath("/"), Guards: model.Guards{AuthRequest: &model.AuthRequest{URI: "/authz?b"}}})
		r.site.Default.RequestHeaders[0].Value = "{auth.X-}{auth.X-B}"
		r.check("body", r.get("/").body, "GET / [11]")
		r.check("questions", len(questions), 2)
	})

	inMemory(t, "a password comes first", func(r *rig) {
		questions := r.addAuthServer(admitAnn)
		r.needPassword()
		r.check("statuses", fmt.Sprint(r.get("/").status, r.get("/", login("ann:a")).status), "401 200")
		r.check("questions", len(questions), 1)
	})
}
