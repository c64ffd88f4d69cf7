package configfile

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestLoaderIncludes: a reload that loses an included file is refused, as its servers would go with
// it. What was missing before, and the last file of a folder, which was deleted on purpose, are no
// reason.
func TestLoaderIncludes(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644))
	}

	move := func(from, to string) {
		t.Helper()
		must.NoError(t, os.Rename(filepath.Join(folder, from), filepath.Join(folder, to)))
	}

	must.NoError(t, os.Mkdir(filepath.Join(folder, "conf.d"), 0o755))
	write("k.conf", "include local.conf\ninclude web.conf\ninclude conf.d/*.conf\n"+goodConfig)
	write("web.conf", strings.ReplaceAll(goodConfig, "192.0.2.1 ", "192.0.2.2 "))
	write("conf.d/a.conf", strings.ReplaceAll(goodConfig, "192.0.2.1 ", "192.0.2.3 "))

	l := &Loader{File: filepath.Join(folder, "k.conf"), Log: slog.New(slog.NewTextHandler(io.Discard, nil))}
	if _, err := l.Begin(); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		name    string
		change  func()
		want    string
		servers int
	}{
		{"what was read at the start", func() {}, "", 3},
		{"one that is missing as before", func() {}, "", 3},
		{"one that is gone", func() { move("web.conf", "web") }, "k.conf:2: include: no file is named web.conf: create it, or remove the line that includes it", 0},
		{"one that is a folder now", func() { move("conf.d", "web.conf") }, "web.conf is a folder: expected a file", 0},
		{"the folder of a pattern that is gone", func() { move("web.conf", "other"); move("web", "web.conf") }, "k.conf:3: include: " + folder + "/conf.d: no such file or directory", 0},
		{"all as before", func() { move("other", "conf.d") }, "", 3},
		{"the last file of a folder that is gone", func() { move("conf.d/a.conf", "conf.d/a.off") }, "", 2},
	} {
		c.change()
		conf, err := l.Load()
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
		if err == nil && len(conf.VirtualServers) != c.servers {
			t.Errorf("%s: %d virtual servers, want %d", c.name, len(conf.VirtualServers), c.servers)
		}
	}
}
