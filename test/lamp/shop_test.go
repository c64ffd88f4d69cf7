//go:build lamp

package lamp

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

func useShop(t *testing.T, s lamp.Site) {
	for _, test := range []struct {
		name string
		run  func(*testing.T, lamp.Site)
	}{
		{"one session on all servers", session},
		{"a form sent twice is one order", orderTwice},
		{"wrong forms are refused", wrongForms},
		{"uploads reach all servers", uploads},
		{"uploads never run", uploadsNeverRun},
		{"the opcode cache is on", opcodeCache},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, s) })
	}
}

func customer(t *testing.T, s lamp.Site) lamp.Browser {
	t.Helper()
	b := s.Browser()
	must.NoError(t, b.Register(t.Context(), rand.Text()))
	return b
}

func get(t *testing.T, b lamp.Browser, path string) lamp.Page {
	t.Helper()
	page, err := b.Get(t.Context(), lamp.Shop+path)
	must.NoError(t, err)
	return page
}

func session(t *testing.T, s lamp.Site) {
	b := s.Browser()
	seen := map[string]bool{}
	must.NoError(t, b.Register(t.Context(), "<b>O'Neil 王"))

	must.NoError(t, lamp.Await(t.Context(), func() error {
		page := get(t, b, "/")
		if !strings.Contains(page.Body, "Log out &lt;b&gt;O&#039;Neil 王") {
			t.Fatalf("%s does not show the escaped name:\n%s", page.Server, page.Body)
		}

		seen[page.Server] = true
		if len(seen) < s.Config.LAMP.Servers {
			return fmt.Errorf("only %v answer", seen)
		}

		return nil
	}))

	if s.Browser().Register(t.Context(), "<b>O'Neil 王") == nil {
		t.Error("another password opens the account")
	}

	_, err := b.Post(t.Context(), lamp.Shop+"/logout", get(t, b, "/").Form())
	if page := get(t, b, "/orders"); err != nil || page.Status != http.StatusSeeOther {
		t.Errorf("after the logout (%v), the orders have status %d", err, page.Status)
	}
}

func orderTwice(t *testing.T, s lamp.Site) {
	b := customer(t, s)
	form := get(t, b, "/").Form()
	for range 2 {
		_, err := b.Post(t.Context(), lamp.Shop+"/orders", form)
		must.NoError(t, err)
	}

	if n := strings.Count(get(t, b, "/orders").Body, "Brass bell"); n != 1 {
		t.Errorf("%d orders, want 1", n)
	}
}

func wrongForms(t *testing.T, s lamp.Site) {
	b := customer(t, s)
	for _, row := range []struct {
		field, value string
		want         int
	}{
		{"csrf", strings.Repeat("0", 32), 403},
		{"quantity", "-1", 400},
		{"quantity[]", "1", 400},
		{"product", "1'", 400},
		{"product", "77", 404},
		{"token", "\xff", 400},
	} {
		form := get(t, b, "/").Form()
		form.Set(row.field, row.value)
		if page, err := b.Post(t.Context(), lamp.Shop+"/orders", form); page.Status != row.want {
			t.Errorf("%s=%s: status %d (%v), want %d",
				row.field, url.QueryEscape(row.value), page.Status, err, row.want)
		}
	}

	if !strings.Contains(get(t, b, "/orders").Body, "None yet") {
		t.Error("a wrong form has made an order")
	}
}

const script = "<?= 6 * 7;"

func uploads(t *testing.T, s lamp.Site) {
	b := customer(t, s)
	if status := upload(t, b, script); status != http.StatusBadRequest {
		t.Errorf("a file that is no picture: status %d", status)
	}

	for i := range 3 {
		picture := fmt.Sprint("GIF89a\x01\x00\x01\x00\x00\x00\x00;", script, i)
		status := upload(t, b, picture)
		file := fmt.Sprintf("/%x.gif", sha256.Sum256([]byte(picture)))
		if !strings.Contains(get(t, b, "/pictures").Body, file) {
			t.Fatalf("status %d, and the page lacks %s", status, file)
		}

		everywhere(t, s, lamp.Uploads+file, picture)
	}
}

func upload(t *testing.T, b lamp.Browser, content string) (status int) {
	var body strings.Builder
	form := multipart.NewWriter(&body)
	must.NoError(t, form.WriteField("csrf", get(t, b, "/pictures").Form().Get("csrf")))

	file, err := form.CreateFormFile("picture", "sheep.php")
	must.NoError(t, err)
	_, _ = io.WriteString(file, content)
	must.NoError(t, form.Close())

	page, _ := b.Send(t.Context(), http.MethodPost, lamp.Shop+"/pictures", form.FormDataContentType(), body.String())
	return page.Status
}

func uploadsNeverRun(t *testing.T, s lamp.Site) {
	run(t, s, "rs2", "echo -n '"+script+"' >/var/www/uploads/stray.php")
	everywhere(t, s, lamp.Uploads+"/stray.php", script)
}

func opcodeCache(t *testing.T, s lamp.Site) {
	run(t, s, "rs1", `echo '<?= opcache_get_status()["opcache_enabled"];' >/var/www/shop/public/cache.php`)
	everywhere(t, s, lamp.Shop+"/cache.php", "1")
}

// everywhere waits until each server has this answer.
func everywhere(t *testing.T, s lamp.Site, url, want string) {
	t.Helper()

	for _, node := range s.Config.LAMP.ServerNodes() {
		must.NoError(t, lamp.Await(t.Context(), func() error {
			page, err := s.BrowserAt(s.Topology.Addr(node, lab.V4)).Get(t.Context(), url)
			if err != nil || page.Body != want {
				return fmt.Errorf("%s on %s: %q (%v), want %q", url, node, page.Body, err, want)
			}
			return nil
		}))
	}
}
