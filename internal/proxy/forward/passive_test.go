package forward

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// addFaulty adds a server that reads a request's header, and then sends the text. For "silence" it waits an hour.
func (r *rig) addFaulty(text string) {
	r.addRawServer(func(w *wire) {
		w.head()
		if text == "silence" {
			time.Sleep(time.Hour)
			return
		}
		w.send(text)
	})
}

// whyOut returns why the first server is left out, or "".
func (r *rig) whyOut() string {
	synctest.Wait()
	pool, _ := r.pools.PoolStatus("web")
	return pool.Servers[0].Reason
}

const status500 = "HTTP/1.1 500 Oops|Content-Length: 0||"

func TestWhatCountsAsFailure(t *testing.T) {
	for name, row := range map[string]struct{ sent, want string }{
		"no answer":           {"", "a request got no answer"},
		"half a header":       {"HTTP/1.1 200", "a request broke off"},
		"silence":             {"silence", "a request timed out"},
		"not HTTP":            {"SSH-2.0||", "a request got a malformed answer"},
		"a configured status": {"HTTP/1.1 503 Busy|Content-Length: 0||", "a request got status 503"},
		"another status":      {status500, ""},
		"half a body":         {"HTTP/1.1 200 OK|Content-Length: 5||a", ""},
	} {
		inMemory(t, name, func(r *rig) {
			r.pool.Passive = &model.Passive{Failures: 1, Time: time.Second, Statuses: []int{503}}
			r.addFaulty(row.sent)
			r.addServer(saying("second"))
			r.send(post)
			r.check("reason", r.whyOut(), row.want)
		})
	}
}

func TestClientsFaultNeverCounts(t *testing.T) {
	upload := "POST / HTTP/1.1|Host: a|Content-Length: 200000||" + strings.Repeat("x", 100000)
	for name, row := range map[string]struct {
		request, sent string
		stays         time.Duration
		want          string
	}{
		"it leaves early":            {get, "silence", 4 * time.Second, ""},
		"it has waited long enough":  {get, "silence", 6 * time.Second, "a request hung for 5s"},
		"its upload stalls":          {upload, "silence", 10 * time.Minute, ""},
		"the server cuts its upload": {upload, "", time.Second, ""},
	} {
		inMemory(t, name, func(r *rig) {
			r.pool.Passive = &model.Passive{Failures: 1, Time: time.Second, Hang: 5 * time.Second}
			r.addFaulty(row.sent)
			r.addServer(saying("second"))

			w := r.connect()
			go w.send(row.request)
			time.Sleep(row.stays)
			w.Close()
			time.Sleep(time.Minute)
			r.check("reason", r.whyOut(), row.want)
		})
	}
}

func TestPassiveHealth(t *testing.T) {
	inMemory(t, "a closing idle connection does not count", func(r *rig) {
		r.pool.Scheduler = model.First
		r.pool.Passive = &model.Passive{Failures: 1, Time: time.Second}

		r.addRawServer(func(w *wire) {
			w.head()
			w.send("HTTP/1.1 204 OK||")
			w.head()
		})

		r.addServer(saying("second"))
		r.get("/")
		synctest.Wait()
		r.check("status", r.send(post).status, 502)
		r.check("reason", r.whyOut(), "")
	})

	inMemory(t, "a late answer counts once, and against the server", func(r *rig) {
		r.pool.Scheduler = model.First
		r.pool.Passive = &model.Passive{Failures: 2, Time: time.Minute, Hang: time.Second}
		r.addServer(func(http.ResponseWriter, *http.Request) { time.Sleep(2 * time.Second) })
		r.addServer(saying("second"))
		r.check("bodies", []string{r.get("/").body, r.get("/").body, r.get("/").body}, []string{"", "", "second"})
	})

	inMemory(t, "without the keyword, a server that drops requests leaves and returns", func(r *rig) {
		var dropped atomic.Int64
		r.addServer(func(w http.ResponseWriter, _ *http.Request) {
			if dropped.Add(1) <= 3 {
				panic(http.ErrAbortHandler)
			}
		})

		r.addServer(saying("second"))
		for range 30 {
			r.check("body", r.get("/").body, "second")
		}

		r.check("reason", r.whyOut(), "3 requests failed in a row; the last got no answer")
		time.Sleep(3 * time.Second)
		r.get("/")
		r.get("/")
		r.check("reason", r.whyOut(), "")
	})

	for name, sent := range map[string][2]string{"it times out": {"silence", "HTTP/1.1 204 OK||"}, "all drop": {"", ""}, "the other fails": {"", status500}} {
		inMemory(t, "but not if "+name, func(r *rig) {
			r.pool.Scheduler = model.First
			r.addFaulty(sent[0])
			r.addFaulty(sent[1])

			for range 5 {
				r.get("/")
			}

			r.check("reason", r.whyOut(), "")
		})
	}
}

func TestRetryWhen(t *testing.T) {
	faults := []string{"connect", "", "silence", "SSH-2.0||"}
	for when, want := range map[model.Failure]string{
		"": "200 200 200 502", model.NoFailure: "502 502 504 502", model.FailedConnect: "200 502 504 502",
		model.FailedBroken: "502 200 504 502", model.FailedTimeout: "502 502 200 502", model.FailedMalformed: "502 502 504 200",
	} {
		for i, fault := range faults {
			inMemory(t, fmt.Sprintf("%s, %q", when, fault), func(r *rig) {
				if when != "" {
					r.pool.RetryWhen = []model.Failure{when}
				}

				if fault == "connect" {
					r.addListener().Close()
				} else {
					r.addFaulty(fault)
				}

				r.addServer(saying("second"))
				r.check("status", fmt.Sprint(r.get("/").status), strings.Fields(want)[i])
			})
		}
	}
}

func TestRetryMethods(t *testing.T) {
	for methods, want := range map[model.Methods]string{"": "GET", model.Idempotent: "GET PUT DELETE", model.AllMethods: "GET PUT DELETE POST PATCH LOCK"} {
		inMemory(t, string(methods), func(r *rig) {
			r.pool.Scheduler = model.First
			r.pool.RetryMethods = methods
			r.pool.Passive = &model.Passive{Failures: 100}
			r.addFaulty("")
			r.addMirror()

			var repeated []string
			for method := range strings.FieldsSeq("GET PUT DELETE POST PATCH LOCK") {
				if strings.HasSuffix(r.send(method+strings.TrimPrefix(post, "POST")).body, "abc") {
					repeated = append(repeated, method)
				}
			}

			r.check("repeated", strings.Join(repeated, " "), want)
			r.check("a streamed body", r.send("PUT / HTTP/1.1|Host: a|Content-Length: 70000||"+strings.Repeat("x", 70000)).status, 502)
		})
	}
}
