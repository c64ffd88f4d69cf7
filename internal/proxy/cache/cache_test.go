package cache

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/engine"
)

// A rig is a cache in front of a server. By default the server takes a second, and its body is the request's number.
type rig struct {
	*testing.T
	cache    Cache
	actions  route.Actions
	response string // its headers, separated by |
	server   func(message.ResponseWriter, *message.Request)
	fetches  atomic.Int32
	down     bool                   // errors are the proxy's own
	status   atomic.Pointer[string] // the CacheStatus of the last request that ended
}

func run(t *testing.T, name string, test func(*rig)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := &rig{T: t, response: "Cache-Control: max-age=60"}
			r.actions.Cache = &model.Cache{TTL: time.Hour}
			r.cache.Resize(1 << 20)
			test(r)

			_, err := r.cache.Purge(Filter{All: true})
			if err != nil || r.cache.used != 0 || len(r.cache.resources) != 0 {
				t.Errorf("after a purge, %d bytes and %d resources are left: %v",
					r.cache.used, len(r.cache.resources), err)
			}
		})
	})
}

func addHeaders(h *message.Header, lines string) {
	for line := range strings.SplitSeq(lines, "|") {
		if name, value, ok := strings.Cut(line, ": "); ok {
			h.Add(http.CanonicalHeaderKey(name), value)
		}
	}
}

func (r *rig) Fetch(w message.ResponseWriter, q *message.Request) {
	n := r.fetches.Add(1)
	addHeaders(w.Header(), r.response)
	if r.server != nil {
		r.server(w, q)
		return
	}

	time.Sleep(time.Second)
	fmt.Fprint(w, n)
}

func (r *rig) Failed() bool { return r.down }

func (r *rig) Recover() {}

func (r *rig) serve(w message.ResponseWriter, url, headers string) string {
	q, _ := route.ParseURL(url)
	request := &Request{
		Request: &message.Request{Method: "GET", Host: q.Host, Context: r.Context(), Text: new(message.Text)}, Route: &q, Site: &model.Site{Hosts: []string{"*.example"}},
		Actions: &r.actions, OwnCookie: "SRV", Origin: r, ServerHost: q.Host, ServerTarget: q.Path + "?" + q.Query,
	}

	request.Path, _ = route.CleanPath(q.Path)
	addHeaders(&request.Header, headers)
	q.Header = request.Header
	request.Fields = request.Header
	defer request.Text.Reset()
	defer func() { r.status.Store(&q.CacheStatus) }()

	return r.cache.Serve(w, request)
}

const page = "http://a.example/page"

// fetch returns the outcome, the status and the body.
func (r *rig) fetch(url, headers string) (result string) {
	defer func() {
		if recover() != nil {
			result = "cut"
		}
	}()

	w := new(engine.Recorder)
	outcome := r.serve(w, url, headers)
	return fmt.Sprint(outcome, " ", w.Code, " ", &w.Body)
}

func (r *rig) expect(headers, want string) {
	r.Helper()
	if got := r.fetch(page, headers); got != want {
		r.Errorf("with %q: got %q, want %q", headers, got, want)
	}
}

// together sends requests a millisecond apart, and returns their results and the whole seconds until the last.
func (r *rig) together(headers ...string) string {
	results := make([]string, len(headers))
	began := time.Now()

	var all sync.WaitGroup
	for i, h := range headers {
		all.Go(func() { results[i] = r.fetch(page, h) })
		time.Sleep(time.Millisecond)
	}

	all.Wait()
	slices.Sort(results)
	return fmt.Sprint(strings.Join(results, ", "), " in ", time.Since(began).Truncate(time.Second))
}

func (r *rig) equal(got, want any) {
	r.Helper()
	if got != want {
		r.Errorf("got %v, want %v", got, want)
	}
}

func TestWhoSharesAResponse(t *testing.T) {
	const fresh, css = "Cache-Control: max-age=60", "Content-Type: text/css"
	for _, row := range []struct {
		name, response, first, second string
		shared                        bool
	}{
		{"fresh", fresh, "", "", true},
		{"the rule's lifetime", "", "", "", true},
		{"Set-Cookie", "Cache-Control: public, max-age=60|Set-Cookie: a=b", "", "", false},
		{"private", `Cache-Control: max-age=60|Cache-Control: Private="a, b"`, "", "", false},
		{"private with a semicolon", "Cache-Control: max-age=60, private; max-age=5", "", "", false},
		{"private after an open quote", `Cache-Control: max-age=60, a="b, private`, "", "", false},
		{"no-store", "Cache-Control: no-store, max-age=60", "", "", false},
		{"Pragma", "Pragma: no-cache", "", "", false},
		{"expired", "Expires: 0", "", "", false},
		{"old", fresh + "|Age: 60", "", "", false},
		{"a request with no-store", fresh, "Cache-Control: no-store", "", false},
		{"a reload", fresh, "", "Cache-Control: max-age=0", false},
		{"Authorization", fresh + ", must-revalidate", "Authorization: a", "", false},
		{"Authorization afterwards", fresh, "", "Authorization: a", false},
		{"Authorization and public", fresh + ", public", "Authorization: a", "Authorization: b", true},
		{"a cookie and the rule's lifetime", css, "Cookie: id=1", "", false},
		{"a key and the rule's lifetime", "", "X-Api-Key: 1", "", false},
		{"a cookie and the server's lifetime", fresh + "|Content-Type: text/html", "Cookie: id=1", "", false},
		{"a key and the server's lifetime", fresh + "|Content-Type: application/json", "X-Api-Key: 1", "X-Api-Key: 2", false},
		{"a cookie and Expires", "Expires: Fri, 01 Jan 2100 00:00:00 GMT", "Cookie: id=1", "Cookie: id=2", false},
		{"a fresh anonymous page for a visitor", fresh, "", "Cookie: id=1", false},
		{"a cookie and a fresh style", fresh + "|" + css, "Cookie: id=1", "Cookie: id=2", true},
		{"a cookie and public", fresh + ", public", "Cookie: id=1", "Cookie: id=2", true},
		{"an anonymous page for a visitor", "Content-Type: text/html", "", "Cookie: id=1", false},
		{"an anonymous style for a visitor", css, "", "Cookie: id=1", true},
		{"the proxy's cookie", "", "Cookie: SRV=1", "Cookie: SRV=2", true},
		{"the proxy's cookie and another", "", "Cookie: SRV=1; id=1", "", false},
		{"Vary", fresh + ", public|Vary: a, Cookie", "Cookie: id=1", "Cookie: id=2", false},
		{"Vary and equal values", fresh + ", public|Vary: a, Cookie", "Cookie: id=1", "Cookie: id=1", true},
		{"Vary on all", fresh + "|Vary: a|Vary: *", "", "", false},
		{"gzip without Vary", fresh + "|Content-Encoding: gzip", "Accept-Encoding: gzip", "", false},
		{"another host for the application", fresh, "X-Forwarded-Host: b.example", "", false},
		{"a header that the rule sets", fresh, "X-Place: 1", "X-Place: 2", false},
		{"the client's address", fresh, "X-Real-Ip: 192.0.2.1", "X-Real-Ip: 192.0.2.2", true},
		{"an event stream", "Content-Type: text/event-stream", "", "", false},
	} {
		setUp := func(r *rig) {
			r.response = row.response
			r.actions.RequestEdits = []route.Edit{{Name: "X-Place"}, {Name: "X-Real-Ip"}}
		}

		want := map[bool]string{true: "hit 200 1", false: "miss 200 2"}[row.shared]
		run(t, row.name, func(r *rig) {
			setUp(r)
			r.fetch(page, row.first)
			r.expect(row.second, want)
		})

		run(t, row.name+", at once", func(r *rig) {
			setUp(r)
			got := r.together(row.first, row.second)
			if !row.shared && !strings.Contains(got, want) && row.name != "a reload" {
				r.Errorf("got %s", got)
			}
		})
	}
}

func TestStatuses(t *testing.T) {
	for status, want := range map[int]string{404: "hit", 301: "hit", 400: "miss", 403: "miss", 206: "miss", 410: "miss"} {
		run(t, fmt.Sprint(status), func(r *rig) {
			r.actions.ErrorPages = []model.ErrorPage{{Statuses: []int{410}, Intercept: true}}
			r.server = func(w message.ResponseWriter, _ *message.Request) { w.WriteHeader(status) }
			r.fetch(page, "")
			r.expect("", fmt.Sprint(want, " ", status, " "))
		})
	}
}

func TestKeys(t *testing.T) {
	run(t, "each part", func(r *rig) {
		for _, url := range []string{page, page + "?a", "https://a.example/page", "http://b.example/page", "http://a.example:81/page", "http://a.example//page"} {
			r.equal(r.fetch(url, "")[:4], "miss")
		}
		r.expect("", "hit 200 1")
		r.actions.Key = "the canary's"
		r.expect("", "miss 200 7")
	})
}

func TestWaiting(t *testing.T) {
	run(t, "one fetch for many", func(r *rig) {
		r.equal(r.together("", "", ""), "hit 200 1, hit 200 1, miss 200 1 in 1s")
	})
	run(t, "no queue behind what is not stored", func(r *rig) {
		r.response = "Cache-Control: private"
		r.equal(r.together("", "", "", ""), "miss 200 1, miss 200 2, miss 200 3, miss 200 4 in 2s")
		r.equal(r.together("", ""), "miss 200 5, miss 200 6 in 1s")
		r.response = ""
		r.expect("", "miss 200 7")
		r.expect("", "hit 200 7")
	})

	run(t, "variants go side by side", func(r *rig) {
		r.response += "|Vary: A"
		r.server = func(w message.ResponseWriter, q *message.Request) {
			time.Sleep(time.Second)
			fmt.Fprint(w, q.Header.Get("A"))
		}
		r.equal(r.together("A: x", "A: y", "A: z", "A: y"), "hit 200 y, miss 200 x, miss 200 y, miss 200 z in 2s")
	})

	run(t, "a waiter takes over from a cut response", func(r *rig) {
		r.response += "|Content-Length: 2"
		r.server = func(w message.ResponseWriter, _ *message.Request) {
			fmt.Fprint(w, "o")
			time.Sleep(time.Second)
			if r.fetches.Load() == 1 {
				panic(http.ErrAbortHandler)
			}
			fmt.Fprint(w, "k")
		}

		r.equal(r.together("", "", ""), "cut, hit 200 ok, miss 200 ok in 2s")
	})

	run(t, "a server that hangs", func(r *rig) {
		r.server = func(message.ResponseWriter, *message.Request) { time.Sleep(time.Minute) }
		r.equal(r.together("", "", ""), "miss 200 , miss 200 , miss 200  in 1m5s")
	})

	run(t, "a slow client", func(r *rig) {
		r.response += "|Content-Length: 1"
		var slow sync.WaitGroup
		slow.Go(func() { r.serve(slowClient{new(engine.Recorder)}, page, "") })
		synctest.Wait()
		r.equal(r.together(""), "hit 200 1 in 1s")
		slow.Wait()
	})
}

type slowClient struct{ message.ResponseWriter }

func (slowClient) Write(p []byte) (int, error) {
	time.Sleep(time.Hour)
	return len(p), nil
}

func TestValidation(t *testing.T) {
	validating := func(r *rig, update string) {
		r.response += `|Etag: "1"`
		r.server = func(w message.ResponseWriter, q *message.Request) {
			if q.Header.Get("If-None-Match") == `"1"` {
				addHeaders(w.Header(), update)
				w.WriteHeader(http.StatusNotModified)
				return
			}

			w.Header().Set("Content-Length", "5")
			fmt.Fprint(w, "hello")
		}
	}

	run(t, "conditions and ranges", func(r *rig) {
		validating(r, "")
		r.expect(`If-None-Match: "1"`, "miss 304 ")
		r.expect(`If-None-Match: W/"1"`, "hit 304 ")
		r.expect("Range: bytes=1-2", "hit 206 el")
		r.expect(`Range: bytes=1-2|If-Range: "0"`, "hit 200 hello")
		time.Sleep(59 * time.Second)

		w := new(engine.Recorder)
		r.equal(r.serve(w, page, "")+" "+w.Header().Get("Age"), "hit 59")
		time.Sleep(time.Second)
		r.expect(`If-None-Match: "0"`, "revalidated 200 hello")
		r.expect("", "hit 200 hello")
	})

	run(t, "a 304 with a cookie is for one visitor", func(r *rig) {
		validating(r, "Set-Cookie: id=1")
		r.fetch(page, "")
		time.Sleep(time.Minute)
		w := new(engine.Recorder)
		r.equal(r.serve(w, page, "")+" "+w.Header().Get("Set-Cookie"), "revalidated id=1")
		r.expect("", "miss 200 hello")
	})

	run(t, "a validator does not share a visitor's page", func(r *rig) {
		r.response = "Cache-Control: no-cache"
		validating(r, "")
		r.fetch(page, "Cookie: id=1")
		r.expect("Cookie: id=2", "miss 200 hello")
	})
}

func TestMemory(t *testing.T) {
	for _, length := range []string{"", "|Content-Length: 100000"} {
		run(t, "fills and slow clients count"+length, func(r *rig) {
			r.response += length
			r.server = func(w message.ResponseWriter, _ *message.Request) {
				for range 4 {
					_, _ = w.Write(make([]byte, 25_000))
					if used := r.cache.Usage().Bytes; used > 1<<20 {
						r.Errorf("%d bytes are in use", used)
					}
				}
			}

			var all sync.WaitGroup
			for i := range 30 {
				all.Go(func() { r.serve(slowClient{new(engine.Recorder)}, fmt.Sprint(page, i), "") })
				synctest.Wait()
			}

			r.equal(r.cache.Usage().Bytes > 700_000, true)
			r.equal(len(r.fetch(page, "")), len("miss 200 ")+100_000)
			all.Wait()
		})
	}

	run(t, "the least recently used goes", func(r *rig) {
		r.cache.Resize(4000)
		for i := range 20 {
			r.fetch(fmt.Sprint(page, i), "")
			r.fetch(page, "")
		}

		r.expect("", "hit 200 2")
		r.equal(r.fetch(page+"0", "")[:4], "miss")
	})

	run(t, "too large", func(r *rig) {
		r.server = func(w message.ResponseWriter, _ *message.Request) { _, _ = w.Write(make([]byte, 1<<17+1)) }
		r.fetch(page, "")
		r.equal(r.fetch(page, "")[:4], "miss")
	})
}

func TestPurge(t *testing.T) {
	for f, want := range map[Filter]string{
		{URL: "https://A.example/%70age"}: "2", {URL: "a.example/page?x"}: "1", {Prefix: "a.example/pa"}: "3", {Site: "b.example"}: "1",
		{Site: "*.example"}: "4", {All: true}: "4", {Site: "c.example"}: "0",
		{}:                     "expected one of a URL, a prefix, a site and all",
		{All: true, Site: "a"}: "expected one of a URL, a prefix, a site and all",
		{URL: "/page"}:         `"/page": expected a URL such as https://www.example.com/path`,
	} {
		run(t, want, func(r *rig) {
			for _, url := range []string{page, page + "?x", page + "2", "http://b.example/page"} {
				r.fetch(url, "")
			}
			n, err := r.cache.Purge(f)
			r.equal(cmp.Or(err, fmt.Errorf("%d", n)).Error(), want)
		})
	}

	post := func(r *rig, path string, status int, location string) {
		r.cache.Invalidate(&route.Request{Method: "POST", Scheme: "https", Host: "a.example"}, path, status, message.Header{{Name: "Location", Value: location}})
	}
	run(t, "unsafe methods", func(r *rig) {
		r.fetch(page, "")
		post(r, "/page", 403, "")
		post(r, "/form", 303, "http://b.example/page")
		r.expect("", "hit 200 1")
		post(r, "/form", 303, "page")
		r.expect("", "miss 200 2")
	})

	for name, remove := range map[string]func(*rig){
		"a purge": func(r *rig) { _, _ = r.cache.Purge(Filter{URL: page}) }, "a POST": func(r *rig) { post(r, "/page", 200, "") },
	} {
		run(t, name+" during a fetch", func(r *rig) {
			time.AfterFunc(time.Millisecond, func() { remove(r) })
			r.fetch(page, "")
			r.expect("", "miss 200 2")
		})
	}
}

// FuzzDirectives checks that nothing before it hides a line that forbids sharing.
func FuzzDirectives(f *testing.F) {
	f.Add(`a="b\", max-age=1; x`)
	f.Fuzz(func(t *testing.T, line string) {
		d := parseDirectives(message.Header{{Value: line}, {Value: "private"}}, "")
		if !d.private || d.maxAge < unset || d.maxAge > longest {
			t.Errorf("got %+v", d)
		}
	})
}
