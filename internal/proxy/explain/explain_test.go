package explain

import (
	"errors"
	"os"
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
		if got, err := Request(c, route.Request{Scheme: "http", Path: path}); err != nil || got.Result != want {
			t.Errorf("%s: got %+v and %v, want %s", path, got, err, want)
		}
	}
}
