package giveway

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func TestAwaitLull(t *testing.T) {
	for _, test := range []struct {
		each, until time.Duration // statements of this length follow each other until then
		want        string
	}{
		{time.Second, 0, "0s true <nil>"},
		{time.Second, time.Second, "1s true <nil>"},
		{time.Second, time.Minute, "2.02s true <nil>"},
		{time.Minute, time.Minute, "2s false <nil>"},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			g := Guard(func(context.Context, string) ([]sqlconn.Row, error) {
				if time.Since(start) >= test.until {
					return nil, nil
				}

				age := time.Since(start) % test.each
				return []sqlconn.Row{{"seconds": fmt.Sprint(int(age.Seconds()))}}, nil
			})

			quiet, err := g.AwaitLull(t.Context())
			if got := fmt.Sprint(time.Since(start), quiet, err); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}
