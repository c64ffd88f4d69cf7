package static

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

const phpTree = `mkdir -p www/.hidden www/uploads www/a/Files www/lib.php www/staff www/media shared/uploads; cd www
touch .hidden/x.php index.php a.css x.PHP x.phtml wp-config.php.bak uploads/a.jpg uploads/raw uploads/x.php uploads/a.php.jpg a/Files/x.php lib.php/a.css lib.php/x.php \
	staff/index.php staff/x.phtml media/x.php run.cgi ../shared/s.css ../shared/s.php ../shared/uploads/x.php
chmod +x run.cgi; mkfifo fifo.php
ln -s index.php link.txt; ln -s $PWD/index.php absolute.txt; ln -s $PWD/a.css absolute.css; ln -s uploads/a.jpg photo.php; ln -s uploads pictures
ln -s ../shared outer; ln -s ../shared/s.php outer.txt; ln -s $PWD/staff team; ln -s ../index.php uploads/back.php; ln -s a.css style.php~`

const phpSites = `drover {
pool fpm { protocol fastcgi
	real_server 192.0.2.1 9000 }
site plain { files ROOT }
site list { files ROOT { listing }
	path /staff/* { deny all } }
site short { files ROOT { php fpm
	fallback /index.php
	outer_links }
	path /staff/* { deny all } }
site page { files ROOT { php fpm
	fallback /a.css } }
site media { files ROOT { php fpm
	uploads media } }
site closed { files ROOT { php fpm
	fallback /index.php }
	path /index.php { deny all } }
site door { files ROOT { php fpm }
	path /staff/ { deny all } }
site mixed { files ROOT { index index.php }
	path /spa/* { files ROOT { fallback index.php } }
	path /run/* { pool fpm } }
site long { pool fpm
	fastcgi ROOT { index index.php }
	path /staff/index.php /staff/x.phtml { deny all }
	query phtml { fastcgi ROOT { split ^(.+\.phtml)(/.*)$ } }
	query whole { fastcgi ROOT { split ^(.*)()$ } }
	query cut { fastcgi ROOT { split ^/app(.+)()$ } }
	query remote { fastcgi /remote/example.com }
	query fixed { fastcgi ROOT { param SCRIPT_FILENAME "{document_root}/index.php" } }
	query own { fastcgi { param SCRIPT_FILENAME "ROOT{script_name}" } }
	query other { fastcgi /remote { param SCRIPT_FILENAME "ROOT{script_name}" } }
	query named { fastcgi /remote { param SCRIPT_FILENAME "ROOT/uploads/{header.File}" } } }
}`

// checkPaths compares what find makes of URLs without a scheme, in the sites above.
func checkPaths(t *testing.T, want map[string]string, find func(*route.Match, *route.Request) (string, []route.GuardStep, error)) {
	folder := t.TempDir()
	must.Get(exec.Command("sh", "-ec", `cd "$0"; `+phpTree, folder).Output())
	c, _, err := proxyconf.Parse("f", strings.ReplaceAll(phpSites, "ROOT", folder+"/www"))
	must.NoError(t, err)

	table := must.Get(route.Compile(c))
	for url, want := range want {
		r := must.Get(route.ParseURL("http://" + url))
		r.Listener = ":80"
		r.Client = netip.MustParseAddrPort("192.0.2.7:1")
		r.Header = message.Header{{Name: "File", Value: "raw/x.php"}}

		m := table.Lookup(&r)
		got, guards, err := find(&m, &r)
		switch {
		case errors.Is(err, fs.ErrPermission):
			got = "forbidden"
		case err != nil:
			got = "missing"
		case len(guards) > 0 || m.Forbidden:
			got = "guarded"
		}

		if got != want {
			t.Errorf("%s: got %s (%v), want %s", url, got, err, want)
		}
	}
}

func TestSourcesAndUploads(t *testing.T) {
	checkPaths(t, map[string]string{
		"plain/index.php": "send /index.php", "plain/absolute.css": "send /absolute.css", "plain/outer/s.css": "missing", "plain/absolute.css/": "missing",
		"list/": "list /", "list/pictures/": "list /pictures/", "list/team/": "guarded",

		"mixed/a.css": "send /a.css", "mixed/absolute.css": "send /absolute.css", "mixed/lib.php/a.css": "send /lib.php/a.css",
		"mixed/": "missing", "mixed/index.php": "missing", "mixed/index.ph%70": "missing", "mixed/index.php/": "missing", "mixed/spa/x": "missing",
		"mixed/link.txt": "missing", "mixed/absolute.txt": "missing", "mixed/style.php~": "missing",

		"short/": "run /index.php", "short/index.php/a.php": "run /index.php /a.php", "short/post/": "run /index.php", "short/fifo.php": "run /index.php",
		"short/lib.php/x.php": "run /lib.php/x.php", "short/lib.php/a.css": "send /lib.php/a.css", "short/media/x.php": "run /media/x.php",
		"short/outer/s.css": "send /outer/s.css", "short/outer/s.php": "run /outer/s.php", "short/outer.txt": "missing",
		"short/x.PHP": "missing", "short/x.phtml": "missing", "short/wp-config.php.bak": "missing", "short/uploads/a.php.jpg": "missing",
		"short/uploads/a.jpg": "send /uploads/a.jpg", "short/uploads/a.jpg/x.php": "run /index.php",
		"short/uploads/x.php": "forbidden", "short/uploads/x.php/y": "forbidden", "short/a/Files/x.php": "forbidden", "short/photo.php": "forbidden",
		"short/pictures/x.php": "forbidden", "short/outer/uploads/x.php": "forbidden", "short/uploads/back.php": "forbidden",
		"short/.git/config": "run /index.php", "short/index.php/.x": "run /index.php /.x", "short/.hidden/x.php/y": "run /index.php", "media/.hidden/x.php": "missing",
		"page/.hidden/x.php": "missing", "page/none": "send /a.css",
		"short/team/": "guarded", "short/team/index.php/x": "guarded",

		"media/media/x.php": "forbidden", "media/uploads/x.php": "run /uploads/x.php", "media/outer/s.php": "missing", "media/photo.php": "forbidden",
		"door/staff/index.php": "guarded", "door/staff/index.php/x": "guarded",
		"closed/": "guarded", "closed/post": "guarded", "closed/a.css": "send /a.css",
	}, func(m *route.Match, r *route.Request) (string, []route.GuardStep, error) {
		f, err := Open(m, r)
		f.Close()
		return strings.TrimSpace(fmt.Sprint([]string{"send", "list", "run"}[f.Kind], " ", f.Name, " ", f.PathInfo)), f.Guards, err
	})
}

func TestFindScript(t *testing.T) {
	checkPaths(t, map[string]string{
		"long/": "/index.php", "long/index.php/a.php/": "/index.php /a.php/", "long/run.cgi": "/run.cgi", "long/status": "/status", "long/x.PHP": "/x.PHP",
		"long/x.phtml/a%0ab?phtml": "/x.phtml /a\nb", "long/app../x.php?cut": "missing",
		"long/uploads/a.jpg": "forbidden", "long/uploads/a.php.jpg": "forbidden", "long/uploads/raw/x.php": "missing",
		"long/uploads/raw/x.php?own": "missing", "long/uploads/raw/x.php?other": "missing", "long/?named": "missing", "long/index.php?own": "/index.php",
		"long/uploads/a.jpg?fixed": "/uploads/a.jpg", "long/a.jpg/x.php?remote": "missing", "long/plugin-1.2/x.php?remote": "/plugin-1.2/x.php",
		"long/index.php/a?whole": "/index.php/a", "long/uploads/raw/x.php/a?whole": "missing", "long/team/index.php/x?whole": "guarded",
		"long/staff/": "guarded", "long/team/": "guarded", "long/team/index.php/x": "guarded", "long/staff/x.phtml/x?phtml": "guarded",
	}, func(m *route.Match, r *route.Request) (string, []route.GuardStep, error) {
		r.Script.Root = m.Actions.Script.Root
		r.Script.RealRoot = RealRoot(m.Actions.Script.Root)
		guards, err := FindScript(m, r)
		return strings.TrimSpace(r.Script.Name + " " + r.Script.PathInfo), guards, err
	})
}

func TestType(t *testing.T) {
	files := &model.Files{Types: []model.MediaType{{Type: "a/b", Extensions: []string{"x", "css"}}}}
	for name, want := range map[string]string{"/a.CSS": "a/b", "/a.html": "text/html", "/x": ""} {
		if got := Type(name, files); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
