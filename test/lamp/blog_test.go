//go:build lamp

package lamp

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// An author works in WordPress's own pages, through the VIP. Each request is a new connection, so
// it goes to the next server.
type author struct {
	*testing.T
	site    lamp.Site
	browser lamp.Browser
	origin  string // the blog's scheme and host
}

// installBlog fills in WordPress's installer, and returns the administrator's password.
func installBlog(t *testing.T, s lamp.Site) (password string) {
	a := author{t, s, s.Browser(), lamp.Blog}
	password = rand.Text()
	a.expect(a.post("/wp-admin/install.php?step=2", url.Values{
		"weblog_title": {"Sheep"}, "user_name": {"shepherd"}, "admin_email": {"shepherd@example.test"},
		"admin_password": {password}, "admin_password2": {password},
	}), "Success!")

	return password
}

func logIn(t *testing.T, s lamp.Site, password string) author {
	return author{t, s, s.Browser(), lamp.Blog}.logIn(password)
}

func (a author) logIn(password string) author { return a.logInAs("shepherd", password) }

func (a author) logInAs(user, password string) author {
	a.get("/wp-login.php") // sets the test cookie
	if page := a.post("/wp-login.php", url.Values{"log": {user}, "pwd": {password}}); page.Status != http.StatusFound {
		a.Fatalf("log in: status %d:\n%s", page.Status, page.Body)
	}
	return a
}

func (a author) checked(page lamp.Page, err error) lamp.Page {
	a.Helper()
	if err != nil {
		a.Fatalf("%v:\n%s", err, tail(page.Body))
	}
	return page
}

func tail(body string) string { return body[max(0, len(body)-4000):] }

func (a author) get(path string) lamp.Page {
	a.Helper()
	return a.checked(a.browser.Get(a.Context(), a.origin+path))
}

func (a author) post(path string, form url.Values) lamp.Page {
	a.Helper()
	return a.checked(a.browser.Post(a.Context(), a.origin+path, form))
}

// upload sends a form with one file.
func (a author) upload(path string, fields map[string]string, field, name string, content []byte) lamp.Page {
	a.Helper()

	var body strings.Builder
	form := multipart.NewWriter(&body)
	for key, value := range fields {
		must.NoError(a.T, form.WriteField(key, value))
	}

	file, err := form.CreateFormFile(field, name)
	must.NoError(a.T, err)
	_, err = file.Write(content)
	must.NoError(a.T, err)
	must.NoError(a.T, form.Close())

	return a.checked(a.browser.Send(a.Context(), http.MethodPost, a.origin+path, form.FormDataContentType(), body.String()))
}

// expect fails unless the page matches, and returns the text of the pattern's last group.
func (a author) expect(page lamp.Page, pattern string) string {
	a.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(page.Body)
	if found == nil {
		a.Fatalf("status %d, and the page lacks %s:\n%s", page.Status, pattern, tail(page.Body))
	}
	return html.UnescapeString(found[len(found)-1])
}

const formNonce = `name="_wpnonce" value="(\w+)"`

// savePermalinks makes WordPress write .htaccess.
func (a author) savePermalinks() {
	const path = "/wp-admin/options-permalink.php"
	a.post(path, url.Values{"_wpnonce": {a.expect(a.get(path), formNonce)}, "selection": {"/%postname%/"}, "permalink_structure": {"/%postname%/"}})
	a.expect(a.get(path+"?settings-updated=true"), "Permalink structure updated")
}

// rest returns the path of a route of the API that the block editor uses.
func (a author) rest(route string, query url.Values) string {
	all := url.Values{"rest_route": {"/wp/v2/" + route}, "_wpnonce": {a.get("/wp-admin/admin-ajax.php?action=rest-nonce").Body}}
	maps.Copy(all, query)
	return "/index.php?" + all.Encode()
}

// publish posts a text, and returns its permalink.
func (a author) publish(text string) string {
	var post struct{ Link string }
	page := a.post(a.rest("posts", nil), url.Values{"title": {text}, "content": {text}, "status": {"publish"}})
	must.NoError(a.T, json.Unmarshal([]byte(page.Body), &post))
	if strings.Contains(post.Link, "?") {
		a.Fatalf("%s is no permalink", post.Link)
	}

	return post.Link
}

// A picture is an entry of the media library.
type picture struct {
	ID      int
	URL     string `json:"source_url"`
	Details struct {
		Sizes map[string]struct {
			URL string `json:"source_url"`
		}
	} `json:"media_details"`
	content string
}

func (a author) addPicture(name string, content []byte) picture {
	p := picture{content: string(content)}
	must.NoError(a.T, json.Unmarshal([]byte(a.upload(a.rest("media", nil), nil, "file", name, content).Body), &p))
	if len(p.Details.Sizes) < 2 {
		a.Fatalf("WordPress made no thumbnails of %s", name)
	}
	return p
}

func (a author) deletePicture(p picture) {
	path := a.rest(fmt.Sprint("media/", p.ID), url.Values{"force": {"true"}})
	a.expect(a.checked(a.browser.Send(a.Context(), http.MethodDelete, a.origin+path, "", "")), `"deleted":true`)
}

// onAllServers waits until each server, asked at its own address, answers with this status and a
// page that contains want.
func onAllServers(t *testing.T, s lamp.Site, url string, status int, want string) {
	t.Helper()

	for _, node := range s.Config.LAMP.ServerNodes() {
		must.NoError(t, lamp.Await(t.Context(), func() error {
			page, err := s.BrowserAt(s.Topology.Addr(node, lab.V4)).Get(t.Context(), url)
			if page.Status != status || !strings.Contains(page.Body, want) {
				return fmt.Errorf("%s on %s: status %d (%v), want %d and %.40q:\n%.300q",
					url, node, page.Status, err, status, want, page.Body)
			}
			return nil
		}))
	}
}
