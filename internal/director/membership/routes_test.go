package membership

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/net/control"
)

func TestRoutesSayWhyTheyRefuse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		p := New()
		want := func(status int) {
			t.Helper()

			_, listErr := p.listLocks(t.Context(), control.None{})
			_, pauseErr := p.setPaused(true, "paused")(t.Context(), control.None{})
			for _, err := range []error{listErr, pauseErr} {
				if refusal, ok := errors.AsType[*control.Error](err); !ok || refusal.Status != status {
					t.Errorf("got %v, want status %d", err, status)
				}
			}
		}
		want(http.StatusConflict)

		s := c.Director()
		p.session.Store(s)
		c.Cut(s, true)
		want(http.StatusServiceUnavailable)

		c.Cut(s, false)
		for _, paused := range []bool{true, true, false} {
			_, err := p.setPaused(paused, "changed")(t.Context(), control.None{})
			if err != nil || s.Roster().Paused != paused {
				t.Errorf("setPaused(%v): error %v, paused %v", paused, err, s.Roster().Paused)
			}
		}
	})
}
