package explain

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

func TestExplainFindsTheServedFile(t *testing.T) {
	root := t.TempDir()
	c, _, err := proxyconf.Parse("f", "drover { site * { files "+root+"\npath /index.html { deny all }\npath /a/* { replace_prefix /a/ / } } }")
	if err := errors.Join(err, os.WriteFile(root+"/index.html", nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]string{
		"/": "403 Forbidden: a guard refuses the client", "/a/": "the file " + root + "/index.html", "/a/missing": "the file " + root + "/missing",
	} {
		got, err := Request(c, route.Request{Scheme: "http", Path: path})
		if err != nil || got.Result != want {
			t.Errorf("%s: got %+v and %v, want %s", path, got, err, want)
		}
	}
}

func TestExplainFollowsReroutes(t *testing.T) {
	root := t.TempDir()
	c, _, err := proxyconf.Parse("f", `drover { pool app { real_server 192.0.2.1 80 }
		site * { files `+root+`
		try_files "{path}" "{path}.html" else "/app{path}" @app
		path /loop { reroute /loop }
		path /bot { close }
		path /gone { try_files /none else 410 }
		path /up { reroute "/{query}" }
		label app { pool app
		rewrite "/v1{path}" } } }`)

	if err := errors.Join(err, os.WriteFile(root+"/a.html", nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]string{
		"/a": "the file " + root + "/a.html[]", "/b": "pool app gets /v1/app/b[/app/b @app]", "/bot": "the connection is closed without a response[]",
		"/gone": "410 Gone: try_files finds no file in " + root + "[]", "/up": "400 Bad Request: the new path is malformed, or has ..[/../x @internal]",
		"/loop": "500 Internal Server Error: the reroutes form a loop[" + strings.Repeat("/loop @internal ", 10) + "/loop @internal]",
	} {
		got, err := Request(c, route.Request{Scheme: "http", Path: path, Query: "../x"})
		if err != nil || got.Result+fmt.Sprint(got.Reroutes) != want {
			t.Errorf("%s: got %+v and %v, want %s", path, got, err, want)
		}
	}
}
