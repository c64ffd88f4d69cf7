package static

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

const site = `drover { site *.example.com { files %[1]s
path /r/index.html { deny all }
path /staff/* { deny all }
path /spa/* { files %[1]s { fallback spa.html } }
path /spa.html { deny all }
path /v1/* { replace_prefix /v1/ /r/ }
path /gone/* { files %[1]s/gone }
query debug=* { deny all }
query *debug* { deny all }
query a=1 { status 204 }
when_header Via old { deny all }
when_header host b.example.com { deny all }
when_header not Host *.com { deny all }
} }`

func compile(t *testing.T) *route.Table {
	folder := t.TempDir()
	for _, name := range []string{"r/index.html", "staff/a.css", "spa.html", "spa/a.css", ".data/a.css", "upload", "upload2"} {
		name = filepath.Join(folder, "www", name)
		must.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, nil, 0o600)))
	}

	for name, target := range map[string]string{"current": "www", "www/l": "staff", "www/m.css": "l/a.css", "www/h.css": ".data/a.css"} {
		must.NoError(t, os.Symlink(target, filepath.Join(folder, name)))
	}

	c, _, err := proxyconf.Parse("f", fmt.Sprintf(site, folder+"/current"))
	must.NoError(t, err)
	table, err := route.Compile(c)
	must.NoError(t, err)

	return table
}

func TestOpen(t *testing.T) {
	table := compile(t)
	for path, want := range map[string]route.Served{
		"/r/":        {Name: "/r/index.html", Index: "index.html"},
		"/v1/":       {Name: "/r/index.html", Index: "index.html"},
		"/l/a.css":   {Name: "/l/a.css", Target: "/staff/a.css"},
		"/m.css":     {Name: "/m.css", Target: "/staff/a.css"},
		"/h.css":     {Name: "/h.css"},
		"/spa/a.css": {Name: "/spa/a.css"},
		"/spa/x":     {Name: "/spa.html", Fallback: true},

		"/r": {}, "/l/": {}, "/.data/a.css": {}, "/gone/x": {},
	} {
		r := route.Request{Listener: ":80", Host: "a.example.com", Path: path}
		f, err := Open(new(table.Lookup(&r)), &r)
		f.Close()

		_, noRoot := errors.AsType[RootError](err)
		if f.Served != want || errors.Is(err, ErrNeedsSlash) != (path == "/r") || noRoot != (path == "/gone/x") {
			t.Errorf("%s: got %+v and %v, want %+v", path, f.Served, err, want)
		}
	}
}

func TestSurvey(t *testing.T) {
	var got []string
	for _, note := range Survey(compile(t)) {
		got = append(got, note.String())
	}

	if diff := cmp.Diff([]string{
		`f:3: path: its guards also cover "/l/a.css", which serves the same file as "/staff/a.css"`,
		`f:2: path: its guards also cover "/r/", which serves the same file as "/r/index.html"`,
		`f:5: path: its guards also cover "/spa/", which serves the same file as "/spa.html"`,
		`f:1: files: browsers download files with an unknown extension, such as "/upload": default_type changes that`,
		"f:8: query: its guards also apply if one of several parameters matches",
		"f:11: when_header: its guards also apply if one element between commas matches",
		"f:12: when_header: its guards also apply to that host in capitals, or with a port",
	}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
