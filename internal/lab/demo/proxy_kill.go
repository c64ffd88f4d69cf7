package demo

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/lab"
)

// The load of the proxy demo. Each visitor loads its pages one after the other, and victim dies
// after a third of all pages.
const (
	crowdSize = 8
	pagesEach = 45
	victim    = "php1"
)

// A crowd counts the pages of the visitors, by whether they ended before or after the kill.
type crowd struct {
	kill func() error

	mu            sync.Mutex // protects the rest
	before, after tally
	killed        bool
	err           error // of kill
}

// count records one page, and kills the victim when its time has come.
func (c *crowd) count(p page, err error) {
	if err == nil && (p.status != http.StatusOK || !strings.HasSuffix(p.body, " by https\n")) {
		err = fmt.Errorf("status %d: %.40q", p.status, p.body)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	t := &c.before
	if c.killed {
		t = &c.after
	}
	if err != nil {
		t.failed++
		t.reason = err.Error()
	} else {
		t.servers[p.server]++
	}

	if !c.killed && t.all() >= crowdSize*pagesEach/3 {
		c.killed = true
		c.err = c.kill()
	}
}

// verdict holds if no page failed, and the victim had visitors to lose.
func (c *crowd) verdict() Check {
	complaint := ""
	all := c.before.all() + c.after.all()
	if failed := c.before.failed + c.after.failed; failed > 0 {
		complaint = fmt.Sprintf("%d of %d failed: %s",
			failed, all, strings.TrimSpace(c.before.reason+" "+c.after.reason))
	} else if c.before.servers[victim] == 0 || !c.killed {
		complaint = victim + " was not killed under load"
	}

	return verdict("no page fails when a server is killed", complaint, fmt.Sprintf("%d pages", all))
}

func (c *crowd) table() Table {
	servers := slices.Sorted(maps.Keys(c.before.servers))
	row := func(when string, t tally) []string {
		cells := []string{when}
		for _, server := range servers {
			cells = append(cells, strconv.Itoa(t.servers[server]))
		}
		return append(cells, strconv.Itoa(t.failed))
	}

	return Table{
		Columns: slices.Concat([]string{"pages"}, servers, []string{"failed"}),
		Rows:    [][]string{row("ended before kill -9", c.before), row("ended after it", c.after)},
	}
}

func (s *proxyStage) killUnderLoad(ctx context.Context) {
	s.heading(fmt.Sprintf("%s is killed while %d visitors load pages", victim, crowdSize))
	s.show(Waiting{Text: "loading pages"})

	c := crowd{
		kill:   s.processes[victim].Process.Kill,
		before: tally{servers: map[string]int{}},
		after:  tally{servers: map[string]int{}},
	}

	var visitors sync.WaitGroup
	for range crowdSize {
		v := s.newVisitor(lab.Client)
		visitors.Go(func() {
			for range pagesEach {
				c.count(v.get(ctx, "/index.php"))
			}
		})
	}

	visitors.Wait()
	s.err = cmp.Or(ctx.Err(), c.err)
	if s.err != nil {
		return
	}

	s.show(c.table())
	s.checks = append(s.checks, c.verdict())
	s.step(proxyNodes[0], "drover proxy status", func() (string, error) {
		return s.shell(ctx, proxyNodes[0], proxyRun+" drover proxy status --wide=false")
	})
}
