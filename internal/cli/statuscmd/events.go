package statuscmd

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
)

// An eventSource returns a daemon's events that it has not returned yet. With wait, it waits for one.
type eventSource func(ctx context.Context, wait bool) ([]status.Event, error)

func directorEvents(client *api.Client) eventSource {
	var seq uint64
	return func(ctx context.Context, wait bool) ([]status.Event, error) {
		events, err := client.Events(ctx, seq, wait)
		if len(events) > 0 {
			seq = events[len(events)-1].Seq
		}
		return events, err
	}
}

// proxyEvents follows a proxy through upgrades, after which its events count from 1 again.
func proxyEvents(p local.Proxy) eventSource {
	var seq uint64
	pid := p.Snapshot.PID

	return func(ctx context.Context, wait bool) ([]status.Event, error) {
		s, err := p.Status(ctx)
		if err != nil {
			return nil, err
		}

		if s.PID != pid {
			pid = s.PID
			seq = 0
		}

		events, err := p.Events(ctx, seq, wait)
		for i := range events {
			seq = events[i].Seq
			events[i].Part = "proxy " + p.Name
		}

		return events, err
	}
}

// pastEvents returns the events of the director and the proxies by time, and the sources of their
// next ones. With a proxy, the director is optional.
func pastEvents(ctx context.Context, proxies []local.Proxy) (all []status.Event, sources []eventSource, err error) {
	client, err := local.Director()
	if err != nil {
		return nil, nil, err
	}

	candidates := []eventSource{directorEvents(client)}
	for _, p := range proxies {
		if p.Err == nil {
			candidates = append(candidates, proxyEvents(p))
		}
	}

	for _, source := range candidates {
		events, err := source(ctx, false)
		if errors.Is(err, api.ErrNotRunning) && len(candidates) > 1 {
			continue
		} else if err != nil {
			return nil, nil, err
		}

		all = append(all, events...)
		sources = append(sources, source)
	}

	if len(sources) > 1 {
		slices.SortStableFunc(all, func(a, b status.Event) int { return a.Time.Compare(b.Time) })
	}

	return all, sources, nil
}

// allEvents returns the events of the director and the proxies.
func allEvents(ctx context.Context) ([]status.Event, error) {
	events, _, err := pastEvents(ctx, local.Proxies(ctx))
	return events, err
}

// logsWithProxies is `drover logs` on a machine with proxies.
func logsWithProxies(ctx context.Context, env *ui.Env, proxies []local.Proxy, since time.Duration, follow, asJSON bool) error {
	events, sources, err := pastEvents(ctx, proxies)
	if err != nil {
		return err
	}

	if since > 0 {
		events = eventsAfter(events, time.Now().Add(-since))
	}

	var mu sync.Mutex // protects the output and filter
	var filter status.RepeatFilter
	show := func(events []status.Event) error {
		mu.Lock()
		defer mu.Unlock()

		if asJSON {
			return jsonLines(env, events)
		}

		return drawEvents(ui.NewPrinter(env), withoutRepeats(&filter, events))
	}

	if err := show(events); err != nil || !follow {
		return err
	}

	followers, following := errgroup.WithContext(ctx)
	for _, source := range sources {
		followers.Go(func() error {
			for {
				events, err := source(following, true)
				if err == nil {
					err = show(events)
				}
				if err != nil {
					return err
				}
			}
		})
	}

	err = followers.Wait()
	if ctx.Err() == nil {
		return err
	}

	return nil
}
