//go:build lamp

package lamp

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

const secureBlog = "https://blog.example.test"

// plainLink matches a link to the blog without HTTPS, also as JSON or a URL's query escapes it.
var plainLink = regexp.MustCompile(`.{0,60}http(://|:\\/\\/|%3A%2F%2F)blog\.example\.test.{0,60}`)

// checkHTTPS follows "Add HTTPS" of lamp.md, and works in WordPress through the proxies.
func checkHTTPS(t *testing.T, s lamp.Site, password string) {
	began := time.Now()
	must.NoError(t, s.AddHTTPS(t.Context()))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(run(t, s, "rs1", "cat /etc/drover/site.pem")))

	a := author{t, s, s.Browser(), secureBlog}
	a.browser.Trust(roots)
	awaitProxies(a)

	for from, to := range map[string]string{lamp.Blog + "/?p=1": secureBlog + "/?p=1", secureBlog + "/wp-admin": secureBlog + "/wp-admin/"} {
		page := a.checked(a.browser.Get(t.Context(), from))
		if got := page.Header.Get("Location"); got != to && secureBlog+got != to {
			t.Errorf("%s: status %d to %q, want a redirect to %s", from, page.Status, got, to)
		}
	}

	a.securePage("/wp-login.php", `id="loginform"`)
	a.logIn(password)
	a.securePage("/", "Sheep")
	a.securePage("/sample-page/", "your dashboard") // the installer wrote a link with http:// into it
	a.securePage("/wp-admin/", "Dashboard")

	p := a.addPicture("secure.png", randomPicture(t))
	path, ok := strings.CutPrefix(p.URL, secureBlog)
	if !ok {
		t.Fatalf("the upload is at %s, want it below %s", p.URL, secureBlog)
	}

	for _, node := range lab.Servers {
		run(t, s, node, "drover files sync blog")
	}

	if a.get(path).Body != p.content {
		t.Errorf("%s differs from the upload", p.URL)
	}

	for _, node := range lab.Servers {
		b := s.BrowserAt(s.Topology.Addr(node, lab.V4))
		b.Trust(roots)
		a.checked(b.Get(t.Context(), secureBlog+"/readme.html?by-proxy"))

		logged := fmt.Sprintf("cat /var/log/*/*access.log | grep by-proxy | grep -wF %v",
			s.Topology.Addr(lab.Client, lab.V4))
		must.NoError(t, s.Until(t.Context(), node, logged))
		run(t, s, node, "pgrep -u drover-proxy -x drover")
	}

	t.Logf("HTTPS took %v", time.Since(began))
}

// awaitProxies waits until every server answers for the shop through the VIP by HTTPS, and is in
// both of the director's web pools.
func awaitProxies(a author) {
	seen := map[string]bool{}
	must.NoError(a.T, lamp.Await(a.Context(), func() error {
		page, err := a.browser.Get(a.Context(), "https://shop.example.test/")
		seen[page.Server] = true
		if err != nil || !seen["rs1"] || !seen["rs2"] || !seen["rs3"] {
			return fmt.Errorf("only %v answer by HTTPS (%v)", seen, err)
		}
		return nil
	}))

	for _, port := range []int{80, 443} {
		must.NoError(a.T, a.site.Until(a.Context(), "director1", fmt.Sprintf("drover ipvsadm -Ln -t 192.0.2.100:%d | grep -c Route | grep -x 3", port)))
	}
}

// securePage fails unless the page comes without a redirect, matches the pattern, and has no link with http://.
func (a author) securePage(path, pattern string) {
	a.Helper()

	page := a.get(path)
	if page.Status != http.StatusOK {
		a.Fatalf("%s: status %d to %q, want 200", path, page.Status, page.Header.Get("Location"))
	}

	a.expect(page, pattern)
	if links := plainLink.FindAllString(page.Body, -1); links != nil {
		a.Errorf("%s has links without HTTPS: %q", path, links)
	}
}
