//go:build lamp

package lamp

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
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

// postingPage stores a post. Every tenth has an upload, and goes through all of WordPress; the
// others spare the CPU. The page reads the code's version in three ways, with a pause between them.
const postingPage = `cd /var/www/blog
echo '<?php return "first";' >version.php
cat >post.php <<'END'
<?php
$version = require __DIR__ . '/version.php';
define('SHORTINIT', !str_ends_with($_POST['title'], '1'));
require __DIR__ . '/wp-load.php';
$post = ['post_title' => $_POST['title'], 'post_status' => 'private'];
$stored = SHORTINIT ? $wpdb->insert('wp_posts', $post) :
    wp_insert_post($post) && file_put_contents(WP_CONTENT_DIR . '/uploads/' . $_POST['title'], 'x');
usleep(200000);
$whole = $version == (require $_SERVER['DOCUMENT_ROOT'] . '/version.php') && $version == (require 'version.php');
echo $stored && $whole ? 'posted' : "stored: $stored, one release: $whole";
END
echo '<?php http_response_code(500); echo gethostname(), ": ", mysqli_connect_error();' >wp-content/db-error.php
mkdir -p wp-content/uploads
chown www-data: version.php post.php wp-content/uploads
drover files sync`

// webClient returns a client that connects to one address, follows redirects, accepts any
// certificate and repeats nothing.
func webClient(s lamp.Site, address string) *http.Client {
	dial := func(ctx context.Context, network, target string) (c net.Conn, err error) {
		_, port, _ := net.SplitHostPort(target)
		err = s.Do(lab.Client, func() (err error) {
			c, err = new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(address, port))
			return err
		})
		return c, err
	}

	return &http.Client{
		Timeout:   30 * time.Second,
		Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	}
}

// bodyOf returns the text of an answer with the status 200, or else what went wrong.
func bodyOf(response *http.Response, err error) string {
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return fmt.Sprintf("%s (%v): %.80q", response.Status, err, text)
	}

	return string(text)
}

// posters read a deployed WordPress and post to it, through the VIP.
type posters struct {
	t    *testing.T
	site lamp.Site
	stop func()

	mu       sync.RWMutex // each request holds it for reading
	results  sync.Mutex   // protects what follows
	requests int
	failures []string
	posted   []string
}

func startPosting(t *testing.T, s lamp.Site) *posters {
	run(t, s, "rs1", postingPage)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	p := &posters{t: t, site: s, stop: func() {
		cancel()
		running.Wait()
	}}
	t.Cleanup(p.stop)

	for visitor := range 2 {
		running.Go(func() {
			client := webClient(s, "192.0.2.100")
			for n, ticks := 0, time.Tick(250*time.Millisecond); ctx.Err() == nil; <-ticks {
				n++
				p.visit(client, fmt.Sprintf("post-%d-%d", visitor, n), n%20 == 0)
			}
		})
	}

	return p
}

func (p *posters) visit(client *http.Client, title string, onlyReads bool) {
	p.mu.RLock()
	defer p.mu.RUnlock()

	began := time.Now()
	answer := ""
	if onlyReads {
		answer = bodyOf(client.Get(vipURL + "/"))
	} else {
		answer = bodyOf(client.PostForm(vipURL+"/post.php", url.Values{"title": {title}}))
	}

	p.results.Lock()
	defer p.results.Unlock()

	p.requests++
	if answer == "posted" {
		p.posted = append(p.posted, title)
	} else if !onlyReads || !strings.Contains(answer, "Hello world!") {
		p.failures = append(p.failures, fmt.Sprintf("%s to %s: %.200s",
			began.Format(time.StampMilli), time.Now().Format(time.StampMilli), answer))
	}
}

// takeFailures waits for the requests that are on their way, and returns the failures since its last call.
func (p *posters) takeFailures() (failures []string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	failures = p.failures
	p.failures = nil
	return failures
}

func (p *posters) expectNoFailure(during string) {
	p.t.Helper()
	if failures := p.takeFailures(); len(failures) > 0 {
		p.t.Errorf("%s: %d requests have failed:\n%s",
			during, len(failures), strings.Join(failures[:min(10, len(failures))], "\n"))
	}
}

// acknowledged returns the titles of the posts so far.
func (p *posters) acknowledged() []string {
	p.results.Lock()
	defer p.results.Unlock()

	p.t.Logf("%d requests and %d posts so far", p.requests, len(p.posted))
	return slices.Clone(p.posted)
}

// expectNothingLost checks that each server has every post that was acknowledged, with its upload.
func (p *posters) expectNothingLost(nodes ...string) {
	p.t.Helper()

	posted := p.acknowledged()
	for _, node := range nodes {
		for i, list := range []string{`mariadb -Ne "SELECT post_title FROM blog.wp_posts"`, "ls /var/www/blog/wp-content/uploads"} {
			must.NoError(p.t, lamp.Await(p.t.Context(), func() error {
				stored := slices.Sorted(strings.FieldsSeq(run(p.t, p.site, node, list)))
				for _, title := range posted {
					_, found := slices.BinarySearch(stored, title)
					if !found && (i == 0 || strings.HasSuffix(title, "1")) {
						return fmt.Errorf("%s on %s lacks %s", list, node, title)
					}
				}

				return nil
			}))
		}
	}
}
