// Package consul lists the instances of a service in Consul's catalog, and follows them with blocking queries.
package consul

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/fetch"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// leastInterval is the time from the start of one query to the next. Each change returns the whole
// list, so a service that changes all the time would keep Consul busy.
const leastInterval = 200 * time.Millisecond

// emptyWait is the wait while the list is empty. A new token or right may fill it, and changes no index.
const emptyWait = 2 * time.Second

// A Registry is one service of Consul. It implements discovery.Registry.
type Registry struct {
	source  discoverconf.ConsulSource
	wait    time.Duration // for which Consul holds a query while nothing changes; it adds up to a sixteenth
	timeout time.Duration // for the answer, after that
}

// New returns the registry. It connects when it is watched.
func New(source *discoverconf.ConsulSource) *Registry {
	return &Registry{source: *source, wait: 30 * time.Second, timeout: 10 * time.Second}
}

// Watch implements discovery.Registry.
func (r *Registry) Watch(ctx context.Context, _ string) iter.Seq[discovery.Listing] {
	return discovery.Follow(ctx, r.follow)
}

// follow sends each new list until a query fails.
func (r *Registry) follow(ctx context.Context, send func(discovery.Listing)) error {
	client := fetch.New(r.source.HTTPClient)
	defer client.Close()

	for index, wait := uint64(0), r.wait; ; {
		begin := time.Now()
		body, header, err := r.query(ctx, client, index, wait)
		if err != nil {
			return fmt.Errorf("ask Consul for %s: %w", r.source.Service, err)
		}

		next, err := strconv.ParseUint(header.Get("X-Consul-Index"), 10, 64)
		if err != nil {
			return errors.New("the answer has no X-Consul-Index: expected a Consul agent")
		}

		// The index alone does not show a change: after a loss of state, another list may have the same one.
		listing, err := r.listing(body)
		if err != nil {
			return fmt.Errorf("read Consul's answer: %w", err)
		}
		if header.Get("X-Consul-Results-Filtered-By-ACLs") == "true" && listing.Err == nil { // from Consul 1.11 on
			listing.Skipped = append(listing.Skipped, "Consul hides some instances: the token may not read their nodes")
		}

		send(listing)
		wait = r.wait
		if listing.Err != nil {
			wait = min(wait, emptyWait)
		}

		if next < index { // Consul has lost its state
			index = 0
		} else {
			index = max(next, 1) // 0 would not block
		}

		if err := sleep.For(ctx, leastInterval-time.Since(begin)); err != nil {
			return err
		}
	}
}

// query returns the instances once Consul's index has passed index, or the wait is over. With index 0 it does not wait.
func (r *Registry) query(ctx context.Context, client *fetch.Client, index uint64, wait time.Duration) ([]byte, http.Header, error) {
	// No "passing": it would also drop instances with a warning, and break the connections of the instances that it
	// drops.
	values := url.Values{}
	limit := r.timeout

	if r.source.Datacenter != "" {
		values.Set("dc", r.source.Datacenter)
	}

	if index > 0 {
		values.Set("index", strconv.FormatUint(index, 10))
		values.Set("wait", wait.String())
		limit += wait + wait/16
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	address := strings.TrimSuffix(r.source.Server, "/") + "/v1/health/service/" + url.PathEscape(r.source.Service)
	return client.Get(ctx, address+"?"+values.Encode(), nil)
}
