package proxycmd

import (
	"log/slog"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

// StartTwoProxies runs the proxy "one" from flags, and the proxy "two" with the checks of a file, until the test ends.
func StartTwoProxies(t *testing.T, file string) {
	t.Helper()

	for _, f := range []*proxyFlags{
		{name: "one", listen: "127.0.0.1:0", to: []string{"192.0.2.11:80", "192.0.2.12:80"}},
		{name: "two", file: file, checksOnly: true},
	} {
		o, err := proxyOptions(f, slog.New(slog.DiscardHandler))
		must.NoError(t, err)

		load := o.Load
		o.Load = func() (*model.Config, error) {
			c, err := load()
			if err == nil && f.checksOnly {
				c.AgentCheck = "127.0.0.1:0"
			}
			return c, err
		}

		p, err := proxy.Start(o)
		must.NoError(t, err)

		ended := make(chan struct{})
		go func() {
			defer close(ended)
			p.Run(t.Context())
		}()
		t.Cleanup(func() { <-ended })
	}
}
