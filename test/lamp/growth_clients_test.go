//go:build lamp

package lamp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// steadyClients repeat requests until the test ends, and count how many were served.
type steadyClients struct {
	t    *testing.T
	name string

	mu             sync.Mutex // protects what follows
	served, failed int
	lastFailure    error
}

// repeat makes a request at each tick, in the background.
func (c *steadyClients) repeat(interval time.Duration, request func(ctx context.Context, n int) error) {
	ctx := c.t.Context()
	ended := make(chan struct{})
	c.t.Cleanup(func() { <-ended })

	go func() {
		defer close(ended)

		ticks := time.Tick(interval)
		for n := 0; ; n++ {
			select {
			case <-ctx.Done():
				return
			case <-ticks:
				c.count(request(ctx, n))
			}
		}
	}()
}

func (c *steadyClients) count(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if err == nil {
		c.served++
		return
	}

	c.failed++
	c.lastFailure = err
}

// expectMostServed shows that the site had its load. A failed server loses some requests.
func (c *steadyClients) expectMostServed() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.t.Logf("%s: %d requests were served, and %d failed. The last failure: %v", c.name, c.served, c.failed, c.lastFailure)
	if c.served <= 9*c.failed {
		c.t.Errorf("%s: over a tenth of the requests have failed", c.name)
	}
}

// fetch reads a whole answer, which must have the status 200.
func fetch(ctx context.Context, client *http.Client, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}

	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, response.Status)
	}

	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// steadyPage changes a row and a file, and adds none: more data would rightly take more memory.
const steadyPage = `mariadb -e 'CREATE TABLE blog.steady (id INT PRIMARY KEY, visit INT)'
cd /var/www/blog
cat >steady.php <<'END'
<?php
define('SHORTINIT', true);
require __DIR__ . '/wp-load.php';
$n = (int) $_GET['n'];
$stored = $wpdb->replace('steady', ['id' => $n % 100, 'visit' => $n]) &&
    ($n % 10 || file_put_contents(WP_CONTENT_DIR . '/uploads/' . gethostname(), $n));
http_response_code($stored ? 200 : 500);
END
mkdir -p wp-content/uploads
chown www-data: steady.php wp-content/uploads
drover files sync`

// startSteadyVisitors sends visitors through the proxies: with new connections, with kept ones of HTTP/1.1 and HTTP/2,
// and some who give up.
func startSteadyVisitors(t *testing.T, s lamp.Site) *steadyClients {
	run(t, s, "rs1", steadyPage)
	visitors := &steadyClients{t: t, name: "visitors"}

	for _, kind := range []struct{ keepsAlive, http2 bool }{{false, false}, {true, false}, {true, true}} {
		client := webClient(s, "192.0.2.100")
		transport := client.Transport.(*http.Transport)
		transport.DisableKeepAlives = !kind.keepsAlive
		transport.ForceAttemptHTTP2 = kind.http2

		visitors.repeat(200*time.Millisecond, func(ctx context.Context, n int) error {
			switch {
			case n%50 == 49:
				defer client.CloseIdleConnections() // so the next request may reach another server
				return giveUp(ctx, client, secureBlog+"/", 20*time.Millisecond)
			case n%3 == 0:
				return fetch(ctx, client, fmt.Sprint(secureBlog, "/steady.php?n=", n))
			default:
				return fetch(ctx, client, fmt.Sprint(secureBlog, "/wp-includes/css/dashicons.min.css?v=", n))
			}
		})
	}

	return visitors
}

// giveUp reads an answer for a while, and then hangs up.
func giveUp(ctx context.Context, client *http.Client, url string, after time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, after)
	defer cancel()

	err := fetch(ctx, client, url)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil
	}

	return err
}

// consoleScreens are what the console's screens ask for, besides the stream.
var consoleScreens = strings.Fields("status services checks connections events history vrrp sync machines directors " +
	"database files backups cluster audit config/text config/history datapath")

// openConsole logs in to a director's console, and asks for what the page asks for. One stream stays open all the
// time, and another is opened again and again.
func openConsole(t *testing.T, s lamp.Site, director string) *steadyClients {
	var setup lab.Console
	must.NoError(t, json.Unmarshal([]byte(run(t, s, director, "drover console setup --json")), &setup))

	address := s.Topology.Addr(director, lab.V4).String()
	origin := "https://" + address + ":8443"

	client := webClient(s, address)
	client.Timeout = 0
	client.Jar = must.Get(cookiejar.New(nil))
	transport := client.Transport.(*http.Transport)
	transport.DisableKeepAlives = false
	transport.ForceAttemptHTTP2 = true

	logIn := func(path, moreFields string) error {
		form := `{"user":"admin","password":"correct horse battery"` + moreFields + "}"
		if answer := bodyOf(client.Post(origin+path, "application/json", strings.NewReader(form))); strings.TrimSpace(answer) != "{}" {
			return errors.New(answer)
		}

		return nil
	}

	must.NoError(t, logIn("/console/setup", fmt.Sprintf(`,"token":%q`, setup.Token)))
	must.NoError(t, fetch(t.Context(), client, origin+"/v1/status"))

	page := &steadyClients{t: t, name: "the console"}
	page.repeat(10*time.Minute, func(context.Context, int) error { return logIn("/console/login", "") }) // an idle session ends
	page.repeat(time.Second, func(ctx context.Context, _ int) error {
		return errors.Join(errors.New("the stream has ended"), fetch(ctx, client, origin+"/v1/stream"))
	})
	page.repeat(time.Second, func(ctx context.Context, _ int) error {
		return giveUp(ctx, client, origin+"/v1/stream", 10*time.Second)
	})
	page.repeat(time.Second, func(ctx context.Context, n int) error {
		return fetch(ctx, client, origin+"/v1/"+consoleScreens[n%len(consoleScreens)])
	})

	return page
}
