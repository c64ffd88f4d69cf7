package configfile

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestOtherReadersFollowTheFile(t *testing.T) {
	t.Parallel()

	e := newEditor(t, goodConfig)
	ctx := t.Context()

	var running, refuses string
	e.ReloadOthers = func(context.Context, control.Caller) error {
		text, err := os.ReadFile(e.Loader.File)
		if string(text) == refuses {
			return control.Conflict("no")
		}
		running = string(text)
		return err
	}

	both := func(when, want string) {
		t.Helper()
		if running != want || e.Loader.inForce() != want {
			t.Errorf("%s: the other reader runs %q, and the director %q", when, running, e.Loader.inForce())
		}
	}

	refuses = changed
	refusedWith(t, 409, second(e.Apply(ctx, alice, changed, 1, 0)))
	both("the other reader refuses", goodConfig)

	reload := e.Reload
	refuses = ""
	e.Reload = func(context.Context, control.Caller) error { return control.Conflict("no") }
	refusedWith(t, 409, second(e.Apply(ctx, alice, changed, 1, 0)))
	both("the director refuses", goodConfig)

	e.Reload = reload
	must.NoError(t, second(e.Apply(ctx, alice, changed, 1, time.Hour)))
	both("applied", changed)
	must.NoError(t, second(e.Rollback(ctx, alice, 2)))
	both("rolled back", goodConfig)
}
