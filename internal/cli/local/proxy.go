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

// A Proxy is a running proxy of this machine. If the proxy did not report its status, Err says why, and so does the
// verdict in Snapshot.
// A Proxy is a running proxy of this machine. If the proxy did not report its status, Err says why, and so does the
// verdict in Snapshot.
type Proxy struct {
	*proxy.Client
	Snapshot *proxy.Status
	Err      error
}

// ProxyPlaces returns where this user's proxies have their sockets and their state.
func ProxyPlaces() proxy.Places { return proxy.Places{Getenv: os.Getenv, UID: os.Geteuid()} }

// Proxies returns the proxies in this network namespace that the user can find.
func Proxies(ctx context.Context) []Proxy {
	var running []Proxy
	for _, client := range ProxyPlaces().Find() {
		limited, cancel := context.WithTimeout(ctx, proxyTimeout)
		s, err := client.Status(limited)
		cancel()

		if errors.Is(err, proxy.ErrNotRunning) {
			continue
		}
		if err != nil {
			s = unreachableStatus(client.Name, err)
			err = fmt.Errorf("proxy %s: %w", client.Name, err)
		}

		running = append(running, Proxy{Client: client, Snapshot: s, Err: err})
	}

	return running
}

// unreachableStatus returns a status whose only problem is that the proxy has not answered.
func unreachableStatus(name string, err error) *proxy.Status {
	machine, _ := os.Hostname()
	values := status.Values{"name": name, "reason": err.Error(), "machine": machine}
	p := problem.Describe(problem.ProxyUnreachable, time.Time{}, values)

	return &proxy.Status{
		Name:    name,
		At:      time.Now(),
		Verdict: status.Verdict{Level: p.Level, Sentence: p.What + ".", Problems: []status.Problem{p}},
	}
}
