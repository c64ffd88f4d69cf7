package forward

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/cache"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestCacheBehindRules(t *testing.T) {
	inMemory(t, "pages of one script are apart", func(r *rig) {
		r.addCountingServer("")
		r.site.Default.Rewrite = "/index.php"
		r.check("bodies", r.get("/a?x").body+r.get("/b").body+r.get("/a?x").body+r.get("/%61?x").body, "1213")
		r.send("DELETE /a?x HTTP/1.1|Host: example.com||")
		r.check("after a change", r.get("/a?x").body+r.get("/b").body, "52")

		n, err := r.handler.Cache().Purge(cache.Filter{URL: "http://example.com/a?x"})
		r.must(err)
		r.check("purged", n, 1)
	})

	inMemory(t, "a stale response comes before the error page", func(r *rig) {
		r.config.CacheSize = 1 << 20
		r.site.Default.Cache = &model.Cache{TTL: time.Minute, StaleOnError: time.Hour}
		r.site.Default.ErrorPages = []model.ErrorPage{{Statuses: []int{502}, Redirect: "/sorry"}}
		r.site.Default.ResponseHeaders = []model.HeaderEdit{{Op: model.Set, Name: "X-Cache", Value: "{cache_status}"}}

		r.addRawServer(func(w *wire) {
			w.head()
			if time.Now().Minute() == 0 {
				w.send("HTTP/1.1 200 OK|Connection: close|Content-Length: 4||page")
			}
		})

		get := func() string {
			got := r.get("/")
			return fmt.Sprint(got.status, " ", got.header["X-Cache"], got.header["Cache-Control"], got.body)
		}

		r.check("fresh", get()+" "+get(), "200 [MISS] []page 200 [HIT] []page")
		time.Sleep(2 * time.Minute)
		r.check("stale", get(), "200 [STALE] []page")
		time.Sleep(time.Hour)
		r.check("too old", r.get("/").status, http.StatusFound)
	})
}
