package apps_test

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

var (
	upload    = strings.Repeat("0123456789", 90_000) // nginx's default limit is 1 MiB
	uploadSum = fmt.Sprintf("^%x$", sha256.Sum256([]byte(upload)))
)

// install copies an application from testdata.
func (m machine) install(application string) {
	folder := "/var/www/" + application
	must.NoError(m.T, os.CopyFS(m.local(folder), os.DirFS("testdata/"+application)))
	m.shell("chown -R www-data " + folder)
}

func TestSlowImportedLaravel(t *testing.T) {
	m := newMachine(t)
	config := m.imported("laravel")
	m.install("laravel")
	m.shell(`cd /var/www/laravel; install -d -o www-data bootstrap/cache storage/app/public; ln -s $PWD/storage/app/public public/storage; echo KEY >public/.env`)
	m.startPHP()
	m.startProxy(config)

	b := newBrowser(t)
	home := b.get("/")
	home.is(200, "^home$")
	if got := fmt.Sprint(home.Header["X-Frame-Options"], home.Header["X-Powered-By"]); got != "[SAMEORIGIN] []" {
		t.Errorf("headers: got %s", got)
	}

	b.get("/sheep/a%20b?page=2").is(200, `^a b, page 2, at http://example.com/sheep/a%20b from 192.0.2.1$`)
	b.get("/index.php/sheep/a").is(200, "^a, page")
	b.get("/old").is(302, "^"+origin+"/sheep/new")
	b.get("/nothing").is(404, "no such route")
	b.get("/favicon.ico").is(404, "no such route") // by error_page
	b.get("/.env").is(403, "")
	b.post("/form", url.Values{"name": {"Dolly"}}).is(200, "^Dolly$")
	b.upload("/upload", "a.txt", upload).is(200, uploadSum)
	b.get("/storage/a.txt").is(200, "^0123456789")
	b.upload("/upload", "x.php", planted).is(200, "")
	b.lacks("RAN", "/storage/x.php", "/storage/x.php/y") // nginx sends its source

	b.get("/die").is(502, "")
	b.get("/notice").is(200, "")
	must.Eventually(t, "the notice in the log", func() bool { return strings.Contains(m.shell("cat proxy.log"), "PHP message: a notice") })
}

func TestSlowImportedDjango(t *testing.T) {
	m := newMachine(t)
	config := m.imported("django")
	m.install("django")
	m.shell("install -d -o www-data /var/www/django/static /var/www/django/media; ln -s $(/usr/bin/python3 -c 'import django; print(django.__path__[0])')/contrib/admin/static/admin /var/www/django/static")
	m.start("gunicorn", "gunicorn --chdir /var/www/django -u www-data -g www-data -m 007 -b unix:/run/gunicorn.sock app", "unix", "/run/gunicorn.sock")
	m.startProxy(config)

	b := newBrowser(t)
	b.get("/sheep/a%20b/?page=2").is(200, `^a b, page 2, at http://example.com/sheep/a%20b/ from 192.0.2.1$`)
	b.get("/sheep/a").is(301, "^/sheep/a/")
	b.get("/nothing").is(404, "Not Found")
	b.post("/form", url.Values{"name": {"Dolly"}}).is(403, "CSRF")
	b.post("/form", url.Values{"name": {"Dolly"}, "csrfmiddlewaretoken": {b.get("/form").text}}).is(200, "^Dolly$")
	b.upload("/upload", "a.txt", upload).is(200, uploadSum)
	b.get("/media/a.txt").is(200, "^0123456789")
	b.get("/static/admin/css/base.css").is(200, "DJANGO")
	b.lacks("SECRET_KEY", "/app.py", "/media../app.py", "/static/%2e%2e/app.py")
	b.get("/die").is(502, "Sorry")
	if r, err := b.client.Get("http://other.example/"); err == nil {
		r.Body.Close()
		t.Errorf("another host: got %s, want no answer", r.Status)
	}
}
