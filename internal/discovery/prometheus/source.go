package prometheus

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/fetch"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

const (
	statEvery = 100 * time.Millisecond
	// readEvery catches a change that leaves size and time as they were, and one of permissions.
	readEvery      = 2 * time.Second
	requestTimeout = 10 * time.Second
)

// A File is the path of a list. It is polled, because inotify misses a link that is swapped above
// it, as in a ConfigMap.
type File string

// Watch implements discovery.Registry.
func (f File) Watch(ctx context.Context, _ string) iter.Seq[discovery.Listing] {
	path := string(f)
	extension := strings.ToLower(filepath.Ext(path))
	var before os.FileInfo // at the previous call
	var readAt time.Time   // zero if the file has changed since
	var last *string       // nil after an error

	return discovery.Poll(ctx, func() (*discovery.Listing, time.Duration) {
		info, _ := privsep.Stat(path) // reading reports the error
		if !same(before, info) {
			before = info
			readAt = time.Time{}
			return nil, statEvery // it may be half written: wait until it rests
		} else if time.Since(readAt) < readEvery {
			return nil, statEvery
		}

		text, err := discovery.ReadFile(path, discovery.MaxBytes)
		readAt = time.Now()
		if err != nil {
			last = nil
			return new(discovery.Failed(err)), statEvery
		} else if last != nil && text == *last {
			return nil, statEvery
		}

		last = &text

		l, err := parse(text, extension == ".yml" || extension == ".yaml")
		if err != nil {
			l = discovery.Failed(fmt.Errorf("%s: %w", path, err))
		}

		return &l, statEvery
	})
}

func same(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// A URL is a list on a web server.
type URL discoverconf.URLSource

// Watch implements discovery.Registry.
func (u URL) Watch(ctx context.Context, _ string) iter.Seq[discovery.Listing] {
	return func(yield func(discovery.Listing) bool) {
		client := fetch.New(u.HTTPClient)
		defer client.Close()

		discovery.Poll(ctx, func() (*discovery.Listing, time.Duration) {
			l, err := u.read(ctx, client)
			if err != nil {
				l = discovery.Failed(fmt.Errorf("%s: %w", config.MaskURL(u.URL), err))
			}
			return &l, u.Interval
		})(yield)
	}
}

func (u URL) read(ctx context.Context, client *fetch.Client) (discovery.Listing, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	body, _, err := client.Get(ctx, u.URL, http.Header{
		"Accept":                                {"application/json"},
		"X-Prometheus-Refresh-Interval-Seconds": {strconv.FormatFloat(u.Interval.Seconds(), 'f', -1, 64)},
	})
	if err != nil {
		return discovery.Listing{}, err
	}

	return parse(string(body), false)
}
