package forward

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// atOnce sends a request to each host at the same time. It returns the sorted statuses, each with its time.
func (r *rig) atOnce(hosts ...string) []string {
	r.load()

	start := time.Now()
	results := make([]string, len(hosts))

	var all sync.WaitGroup
	for i, host := range hosts {
		all.Go(func() {
			status := r.send("GET / HTTP/1.1|Host: " + host + "||").status
			results[i] = fmt.Sprint(status, " ", time.Since(start))
		})
	}

	all.Wait()
	slices.Sort(results)
	return results
}

func TestLimitQueue(t *testing.T) {
	inMemory(t, "requests take turns", func(r *rig) {
		r.addMirror()
		r.site.Guards.Limit = &model.Limit{Requests: 1, Per: time.Second, Burst: 2, Queue: 2}
		r.check("results", r.atOnce("a", "a", "a", "a", "a"), []string{"200 0s", "200 0s", "200 1s", "200 2s", "429 0s"})
	})
}

func TestClientRequestsOfSites(t *testing.T) {
	inMemory(t, "zones", func(r *rig) {
		r.addServer(func(http.ResponseWriter, *http.Request) { time.Sleep(time.Second) })

		for host, zone := range map[string]string{"a": "shared", "b": "shared", "c": "", "d": ""} {
			site := *r.site
			site.Hosts = []string{host}
			site.MaxClientRequests = 1
			site.ClientZone = zone
			r.config.Sites = append(r.config.Sites, site)
		}

		r.check("one zone", r.atOnce("a", "b"), []string{"200 1s", "429 0s"})
		r.check("other sites", slices.Compact(r.atOnce("a", "c", "d", "free", "free")), []string{"200 1s"})
	})
}
