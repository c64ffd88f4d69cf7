package cache

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

func TestServerForbids(t *testing.T) {
	for _, response := range []string{
		"X-Accel-Redirect: /file|Cache-Control: public, max-age=60",
		"X-Accel-Expires: 60|X-Accel-Expires: 0",
		"Cache-Control: no-cache|Last-Modified: Mon, 01 Jan 1990 00:00:00 GMT",
		"X-Personal: 1",
		"X-Own: 1",
		"Cache-Control: no-cache|X-Accel-Expires: 60",
		"Cache-Control: public; max-age=0",
		"Cache-Control: max-age=60, public s-maxage=0",
	} {
		run(t, response, func(r *rig) {
			r.actions.CacheNoStoreLate = []route.Template{must.Get(route.ParseTemplate("{response.X-Personal}{upstream.X-Own}"))}
			r.actions.AccelRedirect = new(true)
			r.response = response
			r.expect("", "miss 200 1")

			if stored := must.Get(r.cache.Purge(Filter{All: true})); stored != 0 {
				r.Error("the response was stored")
			}
		})
	}
}

func TestAccelExpires(t *testing.T) {
	run(t, "with accel_redirect", func(r *rig) {
		r.actions.AccelRedirect = new(true)
		r.response = "X-Accel-Expires: 10|Age: 30|Cache-Control: max-age=600"
		r.expect("", "miss 200 1")

		time.Sleep(9 * time.Second)
		r.expect("", "hit 200 1")

		time.Sleep(time.Second)
		r.expect("", "miss 200 2")
	})

	run(t, "it shares no user's picture", func(r *rig) {
		r.actions.AccelRedirect = new(true)
		r.response = "X-Accel-Expires: 60|Content-Type: image/png"
		r.expect("Cookie: user=ann", "miss 200 1")
		r.expect("", "miss 200 2")
	})

	run(t, "without", func(r *rig) {
		r.response = "X-Accel-Expires: 10|Cache-Control: max-age=0"
		r.expect("", "miss 200 1")
		r.expect("", "miss 200 2")
	})
}
