package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy"
)

// proxyTimeout is how long a proxy may take to report its status.
const proxyTimeout = 10 * time.Second

// A Proxy is a proxy of this machine. If it did not report its status, err says why, and so does the verdict.
type Proxy struct {
	*proxy.Client
	Snapshot *proxy.Status
	Err      error
}

func ProxyPlaces() proxy.Places { return proxy.Places{Getenv: os.Getenv, UID: os.Geteuid()} }

// Proxies returns the proxies in this network namespace that the user can find.
func Proxies(ctx context.Context) (running []Proxy) {
	for _, c := range ProxyPlaces().Find() {
		limited, cancel := context.WithTimeout(ctx, proxyTimeout)
		s, err := c.Status(limited)
		cancel()
		if errors.Is(err, proxy.ErrNotRunning) {
			continue
		}
		if err != nil {
			machine, _ := os.Hostname()
			p := problem.Describe(problem.ProxyUnreachable, time.Time{}, status.Values{
				"name":    c.Name,
				"reason":  err.Error(),
				"machine": machine,
			})

			s = &proxy.Status{
				Name:    c.Name,
				At:      time.Now(),
				Verdict: status.Verdict{Level: p.Level, Sentence: p.What + ".", Problems: []status.Problem{p}},
			}

			err = fmt.Errorf("proxy %s: %w", c.Name, err)
		}

		running = append(running, Proxy{c, s, err})
	}

	return running
}
