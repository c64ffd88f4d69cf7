package apps_test

import (
	"context"
	"io"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

const origin = "http://example.com"

// A browser keeps cookies, and follows no redirect. Every host leads it to the proxy.
type browser struct {
	*testing.T
	client *http.Client
}

// A page is the answer to a request.
type page struct {
	*testing.T
	*http.Response
	text string
}

func newBrowser(t *testing.T) browser {
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address+":80")
	}}
	return browser{t, &http.Client{
		Transport: transport, Jar: must.Get(cookiejar.New(nil)), Timeout: must.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (b browser) read(r *http.Response, err error) page {
	b.Helper()
	must.NoError(b.T, err)
	defer r.Body.Close()
	return page{b.T, r, string(must.Get(io.ReadAll(r.Body)))}
}

func (b browser) get(path string) page {
	b.Helper()
	return b.read(b.client.Get(origin + path))
}

func (b browser) post(path string, form url.Values) page {
	b.Helper()
	return b.read(b.client.PostForm(origin+path, form))
}

// upload sends a form with one file, in chunks, which an application without the proxy's help takes for empty.
func (b browser) upload(path, name, content string) page {
	b.Helper()
	var body strings.Builder
	form := multipart.NewWriter(&body)
	must.Get(io.WriteString(must.Get(form.CreateFormFile("file", name)), content))
	must.NoError(b.T, form.Close())
	return b.read(b.client.Post(origin+path, form.FormDataContentType(), io.MultiReader(strings.NewReader(body.String()))))
}

// is ends the test unless the page has a status and matches a pattern. It returns the text of the pattern's last group.
func (p page) is(status int, pattern string) string {
	p.Helper()

	text := p.Header.Get("Location") + p.text
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if p.StatusCode != status || found == nil {
		p.Fatalf("%s: got %d, want %d and %s:\n%s",
			p.Request.URL, p.StatusCode, status, pattern, text[max(0, len(text)-2000):])
	}

	return found[len(found)-1]
}

// lacks fails the test if a text is in the answer to one of the paths.
func (b browser) lacks(text string, paths ...string) {
	b.Helper()
	for _, path := range paths {
		if p := b.get(path); strings.Contains(p.text, text) || p.StatusCode >= 500 {
			b.Errorf("%s: got %d and %.200q, want no %q", path, p.StatusCode, p.text, text)
		}
	}
}
