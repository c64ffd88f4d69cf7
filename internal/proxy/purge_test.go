package proxy

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/cache"
	"github.com/drover-lvs/drover/test/must"
)

func TestPurge(t *testing.T) {
	a := addressOf(backend(t, "a"))
	b := addressOf(backend(t, "b"))
	listen := freePort(t)
	f := start(t, site(listen+"\ncache 1h", a))

	expect(t, "a miss", once(listen, plainGet), "a")
	f.reload(site(listen+"\ncache 1h", b))
	expect(t, "a hit after a reload", once(listen, plainGet), "a")

	_, err := f.api.Purge(t.Context(), cache.Filter{URL: "/x"})
	if err == nil || !strings.Contains(err.Error(), "expected a URL") {
		t.Errorf("a path without a host: got %v", err)
	}

	expect(t, "another site", must.Get(f.api.Purge(t.Context(), cache.Filter{Site: "other.example"})), Purged{})
	expect(t, "its site", must.Get(f.api.Purge(t.Context(), cache.Filter{Site: "*"})), Purged{1})
	expect(t, "after the purge", once(listen, plainGet), "b")
}
