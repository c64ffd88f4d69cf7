package hookwatch

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestMissingDefaultRoute(t *testing.T) {
	var w routeWatch
	now := time.Now()
	families := needsOf(site()).natFamilies
	for _, step := range []struct {
		name  string
		after time.Duration
		drops uint64
		found bool
		err   error
		want  string
	}{
		{name: "drops from before the start", drops: 5},
		{name: "only local clients", drops: 5},
		{name: "a drop with another cause", drops: 6, found: true},
		{name: "no route, and no drop since", drops: 6},
		{name: "a drop", drops: 7, want: "IPv4"},
		{name: "a pause in the traffic", after: dropMemory, drops: 7, want: "IPv4"},
		{name: "the routes can't be read", drops: 7, found: true, err: io.EOF, want: "IPv4"},
		{name: "the route is back", drops: 7, found: true},
		{name: "lost again", drops: 8, want: "IPv4"},
		{name: "nobody needs it", after: 2 * dropMemory, drops: 8},
		{name: "a new data path", drops: 0},
	} {
		now = now.Add(step.after)
		w.hasDefault = func(lvs.Family) (bool, error) { return step.found, step.err }
		if got := strings.Join(w.update(now, step.drops, families), " "); got != step.want {
			t.Errorf("%s: %q, want %q", step.name, got, step.want)
		}
	}
}
