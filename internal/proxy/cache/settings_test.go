package cache

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

func templates(text model.Template) []route.Template {
	return []route.Template{must.Get(route.ParseTemplate(text))}
}

// expectStatus is expect with the CacheStatus before the outcome.
func (r *rig) expectStatus(headers, want string) {
	r.Helper()
	result := r.fetch(page, headers)
	if got := *r.status.Load() + " " + result; got != want {
		r.Errorf("with %q: got %q, want %q", headers, got, want)
	}
}

func (r *rig) answerWith(status int) {
	r.server = func(w message.ResponseWriter, _ *message.Request) {
		w.WriteHeader(status)
		fmt.Fprint(w, r.fetches.Load())
	}
}

func TestLifetimes(t *testing.T) {
	settings := &model.Cache{TTL: time.Hour, Lifetimes: []model.Lifetime{
		{TTL: time.Second}, {Statuses: []int{301, 404}, TTL: time.Minute}, {Statuses: []int{500}},
	}}
	for status, want := range map[int]time.Duration{200: time.Hour, 301: time.Minute, 404: time.Minute, 302: time.Second, 500: 0, 403: 0} {
		run(t, fmt.Sprint(status), func(r *rig) {
			r.actions.Cache = settings
			r.response = ""
			r.answerWith(status)
			r.expect("", fmt.Sprint("miss ", status, " 1"))
			if want > 0 {
				time.Sleep(want - time.Millisecond)
				r.expect("", fmt.Sprint("hit ", status, " 1"))
				time.Sleep(time.Millisecond)
			}

			r.expect("", fmt.Sprint("miss ", status, " 2"))
		})
	}
}

func TestTemplates(t *testing.T) {
	run(t, "key", func(r *rig) {
		r.actions.Cache.Key = "{header.Device}"
		r.actions.CacheKey = templates(r.actions.Cache.Key)[0]
		r.expectStatus("Device: a", "MISS miss 200 1")
		r.expectStatus("Device: b", "MISS miss 200 2")
		r.expectStatus("Device: a", "HIT hit 200 1")
	})

	run(t, "FastCGI parameters", func(r *rig) {
		r.actions.Params = append(templates("{header.From}"), templates("{client_port}")...)
		r.expect("From: a", "miss 200 1")
		r.expect("From: b", "miss 200 2")
		r.expect("From: a", "hit 200 1")
	})

	run(t, "a bypass renews the response", func(r *rig) {
		r.actions.CacheBypass = templates("{header.Skip}")
		r.expect("", "miss 200 1")
		r.expect("Skip: 0", "hit 200 1")
		r.expectStatus("Skip: 1", "BYPASS bypass 200 2")
		r.expect("", "hit 200 2")
		r.expectStatus("Cache-Control: no-store", "BYPASS bypass 200 3")
	})

	run(t, "no_store still reads", func(r *rig) {
		r.actions.CacheNoStore = templates("{header.Skip}")
		r.expect("Skip: 1", "miss 200 1")
		r.expect("", "miss 200 2")
		r.expect("Skip: 1", "hit 200 2")
	})

	run(t, "a confirmed response", func(r *rig) {
		r.response = `Cache-Control: no-cache|Etag: "a"`
		r.expect("", "miss 200 1")
		r.server = func(w message.ResponseWriter, _ *message.Request) { w.WriteHeader(http.StatusNotModified) }
		r.expectStatus("", "REVALIDATED revalidated 200 1")
	})
}

func TestStale(t *testing.T) {
	const stale = "STALE stale 200 1"
	for _, c := range []struct {
		name, directives, request string
		after                     time.Duration
		down                      bool
		status                    int
		want                      string
	}{
		{name: "no server", after: 10 * time.Minute, down: true, status: 502, want: stale},
		{name: "too old", after: 11 * time.Minute, down: true, status: 502, want: "EXPIRED miss 502 2"},
		{name: "the client's fault", after: time.Minute, down: true, status: 404, want: "EXPIRED miss 404 2"},
		{name: "a listed status", after: time.Minute, status: 404, want: stale},
		{name: "another status", after: time.Minute, status: 503, want: "EXPIRED miss 503 2"},
		{name: "must-revalidate", directives: ", must-revalidate", after: time.Minute, status: 404, want: "EXPIRED miss 404 2"},
		{name: "no-cache", directives: `, no-cache|Etag: "a"`, status: 404, want: "EXPIRED miss 404 2"},
		{name: "a known visitor", request: "Cookie: a=b", after: time.Minute, status: 404, want: "MISS miss 404 2"},
	} {
		run(t, c.name, func(r *rig) {
			r.actions.Cache = &model.Cache{StaleOnError: 10 * time.Minute, StaleStatuses: []int{404}}
			r.response += c.directives
			r.expect("", "miss 200 1")
			time.Sleep(c.after)
			r.down = c.down
			r.response = ""
			r.answerWith(c.status)
			r.expectStatus(c.request, c.want)
			if c.want == stale {
				r.expectStatus(c.request, stale)
			}
		})
	}

	for updating, want := range map[bool]string{false: "hit 200 2, hit 200 2, miss 200 2 in 1s", true: "hit 200 2, miss 200 2, stale 200 1 in 1s"} {
		run(t, fmt.Sprint("updating ", updating), func(r *rig) {
			r.actions.Cache = &model.Cache{StaleOnError: time.Hour, StaleUpdating: updating}
			r.expect("", "miss 200 1")
			time.Sleep(time.Minute)
			if got := r.together("", "", "Cache-Control: no-cache"); got != want {
				r.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
