//go:build lamp

package lamp

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

var reboots = flag.Int("reboots", 0, "how often TestRebootInTurn reboots all machines; 0 skips it")

// A readership reads and writes posts in WordPress, through the VIP. It never repeats a request.
type readership struct {
	author
	posts string // the path that takes a new post

	mu        sync.Mutex // protects what follows
	requests  int
	slowest   time.Duration
	failures  []string
	published []string // the titles that WordPress has confirmed
}

func (r *readership) visit(title string) {
	r.note("", http.StatusOK, func(ctx context.Context) (lamp.Page, error) { return r.browser.Get(ctx, lamp.Blog+"/") })
	r.note(title, http.StatusCreated, func(ctx context.Context) (lamp.Page, error) {
		return r.browser.Post(ctx, lamp.Blog+r.posts, url.Values{"title": {title}, "status": {"publish"}})
	})
}

func (r *readership) note(title string, want int, send func(context.Context) (lamp.Page, error)) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	began := time.Now()
	page, err := send(ctx)

	r.mu.Lock()
	defer r.mu.Unlock()

	r.requests++
	r.slowest = max(r.slowest, time.Since(began))
	if err != nil || page.Status != want {
		r.failures = append(r.failures, fmt.Sprintf("%s to %s: status %d (%v): %.100q",
			began.Format(time.StampMilli), time.Now().Format(time.StampMilli), page.Status, err, page.Body))
	} else if title != "" {
		r.published = append(r.published, title)
	}
}

// during runs do and some more requests, and reports those that have failed.
func (r *readership) during(what string, do func()) {
	count := func() int {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.requests
	}

	began := time.Now()
	r.Logf("%s: %s", began.Format(time.StampMilli), what)
	do()

	enough := count() + 20
	must.NoError(r.T, lamp.Await(r.Context(), func() error {
		if n := count(); n < enough {
			return fmt.Errorf("%d requests have ended, want %d", n, enough)
		}
		return nil
	}))

	r.mu.Lock()
	defer r.mu.Unlock()

	r.Logf("%s: %.0f s, %d requests, %d failed, the slowest took %.1f s",
		what, time.Since(began).Seconds(), r.requests, len(r.failures), r.slowest.Seconds())
	if len(r.failures) > 0 {
		r.Errorf("%s: requests have failed:\n%s", what, strings.Join(r.failures, "\n"))
	}

	r.requests = 0
	r.slowest = 0
	r.failures = nil
}

// TestRebootInTurn moves the primary, restarts its MariaDB, and reboots every machine, while
// WordPress serves. No request may fail, and no post may be lost.
func TestRebootInTurn(t *testing.T) {
	if *reboots == 0 {
		t.Skip("needs -reboots")
	}

	s := newSite(t, "turn", lab.Server(*blogServer), lab.LAMP{Servers: 3, App: lab.WordPress})
	defer logsOnFailure(t, s)

	r := &readership{author: logIn(t, s, installBlog(t, s))}
	r.posts = r.rest("posts", nil)

	settle := func() {
		must.NoError(t, s.Until(t.Context(), "rs1", "drover mariadb status --check"))
		for _, node := range s.Config.LAMP.DirectorNodes() {
			must.NoError(t, s.Until(t.Context(), node, "test $(drover ipvsadm -Ln -t 192.0.2.100:80 | grep -c 'Route *1 ') = 3"))
		}
	}

	settle()

	var visitors sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer visitors.Wait()
	defer stop()

	for v := range 4 {
		visitors.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				r.visit(fmt.Sprintf("post-%d-%d", v, n))
				time.Sleep(400 * time.Millisecond)
			}
		})
	}

	r.during("switchover", func() {
		run(t, s, "rs1", "drover mariadb switchover --to rs2")
		settle()
	})

	r.during("restart of the primary's MariaDB", func() {
		run(t, s, "rs2", "systemctl restart mariadb")
		settle()
	})

	for range *reboots {
		r.during("switchover", func() {
			run(t, s, "rs1", "drover mariadb switchover --to rs1")
			settle()
		})

		for _, node := range slices.Concat(lab.Servers, s.Config.LAMP.DirectorNodes()) {
			r.during("reboot of "+node, func() {
				typeReboot(t, s, node)
				settle()
			})
		}
	}

	stop()
	visitors.Wait()

	for _, node := range lab.Servers {
		must.NoError(t, lamp.Await(t.Context(), func() error {
			stored := strings.Fields(run(t, s, node, `mariadb -Ne "SELECT post_title FROM blog.wp_posts WHERE post_type='post'"`))
			if lost := slices.DeleteFunc(slices.Clone(r.published), func(title string) bool { return slices.Contains(stored, title) }); len(lost) > 0 {
				return fmt.Errorf("%s lacks %q", node, lost)
			}
			return nil
		}))
	}

	t.Logf("all %d confirmed posts are on every server", len(r.published))
}
