package forward

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestEmptyErrorRedirect(t *testing.T) {
	inMemory(t, "it opens no label", func(r *rig) {
		r.site.Default = model.Actions{ErrorPages: []model.ErrorPage{{Statuses: []int{404}, Redirect: "{header.Back}"}}}
		r.site.Rules = []model.Rule{{
			When:    []model.Condition{{On: model.Label}},
			Actions: model.Actions{Answer: &model.Answer{Text: "secret"}},
		}}

		r.check("body", r.get("/").body, "404 Not Found\n")
	})
}

func TestPageThatLinksToAScript(t *testing.T) {
	r := newRig(t, false)
	link := filepath.Join(t.TempDir(), "error.html")
	r.must(os.Symlink(r.file("error.php", "<?php"), link))
	r.site.Default.ErrorPages = []model.ErrorPage{{Statuses: []int{404}, File: link}}

	for protocol, refused := range map[model.Protocol]bool{model.FCGI: true, model.HTTP1: false} {
		r.pool.Protocol = protocol
		_, err := New(Options{}).Prepare(&r.config)
		r.check("refused with "+string(protocol), strings.Contains(fmt.Sprint(err), "whose source would be sent"), refused)
	}
}

func TestSorryPageThatLinksToAScript(t *testing.T) {
	r := newRig(t, false)
	r.pool.Protocol = model.FCGI
	r.pool.SorryPage = filepath.Join(t.TempDir(), "sorry.html")
	r.must(os.Symlink(r.file("sorry.php", "<?php"), r.pool.SorryPage))
	r.site.Rules = []model.Rule{{When: whenPath("/a")}}

	_, err := New(Options{}).Prepare(&r.config)
	r.check("errors about the page", strings.Count(fmt.Sprint(err), "whose source would be sent"), 1)
}

// An error page would need no body, but something else may become of the response.
func TestUnreadableError(t *testing.T) {
	for _, framing := range []string{"Content-Length: 1|Content-Length: 2||", "Content-Length: 9||"} {
		inMemory(t, framing, func(r *rig) {
			r.config.CacheSize = 1 << 20
			r.site.Default.Cache = &model.Cache{TTL: time.Second, StaleOnError: time.Hour, StaleStatuses: []int{500}}
			r.site.Default.ErrorPages = []model.ErrorPage{{Statuses: []int{500}, Intercept: true, Redirect: "{header.Back}"}}

			var visits atomic.Int32
			r.addRawServer(func(w *wire) {
				w.head()
				if visits.Add(1) == 1 {
					w.send("HTTP/1.0 200 OK||old")
				} else {
					w.send("HTTP/1.1 500 Broken|" + framing)
				}
			})

			r.get("/")
			<-r.records
			time.Sleep(time.Minute)
			r.check("stale body", r.get("/").body, "old")
			<-r.records

			r.check("the response is cut", r.get("/other").err != nil, true)
			r.check("the record has the reason", (<-r.records).Err != nil, true)
		})
	}
}
