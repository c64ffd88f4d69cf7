// Package marked sends marked requests through the real program, during reloads and upgrades. Each
// body follows from its request's mark, so a byte that is lost or belongs to another request shows.
package marked

import (
	"flag"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/tier"
)

var (
	seed     = flag.Uint64("seed", 1, "decides the requests, but not their timing")
	requests = flag.Int64("requests", 10_000, "how many requests to send")
	race     = flag.Bool("race-program", false, "build drover with the race detector, and fail if it reports a race")
)

const (
	host    = "192.0.2.1"
	workers = 16
	// requestsPerChange is the distance between two reloads or upgrades.
	requestsPerChange = 500
	// timeout ends a request that hangs.
	timeout = 2 * time.Minute
)

func TestMain(m *testing.M) { os.Exit(links.Apart(m, host+"/32")) }

func TestSlowMarked(t *testing.T) {
	tier.Slow(t)

	s := startServers(t)
	p := startProxy(t)

	changes := make(chan struct{})
	var changer sync.WaitGroup
	changer.Go(func() {
		for range changes {
			p.change()
		}
	})

	var next, canceled atomic.Int64
	var senders sync.WaitGroup
	for range workers {
		senders.Go(func() {
			for !t.Failed() {
				first := next.Add(batchSize) - batchSize
				if first >= *requests {
					return
				}

				if first%requestsPerChange < batchSize {
					changes <- struct{}{}
				}

				c := clientOf(first)
				batch := batchFrom(first)
				if err := c.send(batch); err != nil {
					t.Errorf("seed %d, %s: %v", *seed, c.name, err)
				}

				for _, m := range batch {
					if m.cancels {
						canceled.Add(1)
					}
				}
			}
		})
	}

	senders.Wait()
	close(changes)
	changer.Wait()
	p.stop()

	t.Logf("%d changes, %d cancels, %d whole uploads", p.changes, canceled.Load(), s.uploads.Load())
}
