package system

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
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

	// The clients run in this process, which a thousand forks would stall. So the forks come first.
	run := c.lineUp(commands)
	clients := c.downloads(2)

	begin := time.Now()
	run()
	took := time.Since(begin)

	got := c.saved()
	slices.Sort(want)
	slices.Sort(got)
	check(t, "the table", want, got)
	t.Logf("%d commands in %v, beside %d downloads", rush, took.Round(time.Millisecond), clients())
}

// lineUp starts a waiting shell for each ipvsadm command. run lets all of them go at once, and waits for their end.
func (c *cluster) lineUp(commands []string) (run func()) {
	gate, opener, err := os.Pipe()
	must.NoError(c.t, err)
	defer gate.Close()

	// The commands are CPU-bound, so the timeout allows for a busy machine.
	ctx, cancel := context.WithTimeout(c.t.Context(), 4*limit)
	var running sync.WaitGroup
	c.t.Cleanup(func() {
		cancel()
		running.Wait()
	})

	for _, command := range commands {
		var stderr strings.Builder
		shell := c.Command(ctx, "sh", "-c", "read _; exec nice -n 19 ipvsadm "+command)
		shell.Stdin = gate
		shell.Stderr = &stderr
		must.NoError(c.t, c.Start(lab.Director, shell))

		running.Go(func() {
			if err := shell.Wait(); err != nil {
				c.t.Errorf("ipvsadm %s: %v: %s", command, err, &stderr)
			}
		})
	}

	return func() {
		must.NoError(c.t, opener.Close())
		running.Wait()
	}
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
