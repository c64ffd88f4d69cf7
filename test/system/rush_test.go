package system

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowRush starts many commands at once while clients ask: each gets its turn, and the table
// has what all of them asked for.
func TestSlowRush(t *testing.T) {
	tier.Slow(t)

	rush := min(*soak*200, 1000)
	c := newCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4})
	c.balance(lab.V4, lab.Servers...)

	want := c.saved()
	service := "-t " + c.vip(lab.V4, 81)
	c.ipvsadm("-A -s rr " + service)
	want = append(want, "-A "+service+" -s rr")

	var commands []string
	for i := range rush {
		// Half of them share a service, and half make one of their own.
		command := fmt.Sprintf("-a %s -r %s.%d:81 -g -w %d",
			service, []string{"203.0.113", "198.51.100"}[i/500], 1+i%500/2, i)
		if i%2 == 1 {
			command = fmt.Sprintf("-A -f %d -s wlc", i)
		}

		commands = append(commands, command)
		want = append(want, command)
	}

	clients := c.downloads(2)

	// The commands are CPU-bound, so the timeout allows for a busy machine.
	ctx, cancel := context.WithTimeout(t.Context(), 4*limit)
	defer cancel()

	begin := time.Now()
	var running sync.WaitGroup
	for _, command := range commands {
		running.Go(func() {
			if _, err := c.Exec(ctx, lab.Director, strings.Fields("ipvsadm "+command)...); err != nil {
				t.Error(err)
			}
		})

		// The clients run in this process too. Behind a thousand forks, one could send its request too late for the server.
		runtime.Gosched()
	}

	running.Wait()
	took := time.Since(begin)

	got := c.saved()
	slices.Sort(want)
	slices.Sort(got)
	check(t, "the table", want, got)
	t.Logf("%d commands in %v, beside %d downloads", rush, took.Round(time.Millisecond), clients())
}

// downloads starts clients that fetch a megabyte again and again. end stops them and returns the number of downloads.
// None may fail, but they may be slow on a busy machine.
func (c *cluster) downloads(clients int) (end func() int64) {
	asking, stop := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	var done atomic.Int64
	for range clients {
		running.Go(func() {
			for asking.Err() == nil {
				if _, err := c.download(lab.V4, megabyte); err != nil {
					c.t.Errorf("beside the commands: %v", err)
					return
				}
				done.Add(1)
			}
		})
	}
	c.t.Cleanup(func() { // also after a failure
		stop()
		running.Wait()
	})

	return func() int64 {
		stop()
		running.Wait()
		return done.Load()
	}
}
