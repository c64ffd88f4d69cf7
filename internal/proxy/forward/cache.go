package forward

import (
	"net/http"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Cache answers requests from memory. It sees every request that has passed the guards of a rule with a cache,
// whatever its method.
type Cache interface {
	// Serve answers r on w, and returns a word for the log, such as "hit". It may call origin, on the same goroutine,
	// with r or with a copy that has other headers. origin panics with http.ErrAbortHandler if the response is cut.
	// Header edits, error pages, gzip and the persistence cookie are applied behind w, so the cache never stores them.
	Serve(w http.ResponseWriter, r *http.Request, site *model.Site, pool string, c *model.Cache, origin http.Handler) string
}

// origin is an exchange as the cache sees it.
type origin exchange

func (o *origin) ServeHTTP(w http.ResponseWriter, r *http.Request) { (*exchange)(o).fetch(w, r) }
