package system

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowReloadWithoutInclude checks that a reload is refused if an included file is missing, and
// that the file's services stay. A pattern may lose its last match.
func TestSlowReloadWithoutInclude(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	folder := t.TempDir()
	write := func(name, port string) string {
		t.Helper()
		path := filepath.Join(folder, name)
		must.NoError(t, os.WriteFile(path, []byte(strings.Replace(pool(cfg, "", 1, 2), "192.0.2.100 80", "192.0.2.100 "+port, 1)), 0o644))
		return path
	}

	remove := func(path string) {
		t.Helper()
		must.NoError(t, os.Remove(path))
	}

	named := write("named.conf", "8080")
	one := write("one.part", "8081")

	c, file := directed(t, cfg, "include "+named+"\ninclude "+folder+"/*.part\n"+pool(cfg, "", 1, 2))
	services := func(when string, want ...string) {
		t.Helper()

		listing := c.ipvsadm("-Sn")
		for _, port := range []string{"80", "8080", "8081"} {
			is := strings.Contains(listing, "-A -t 192.0.2.100:"+port+" ")
			has := strings.Contains(strings.Join(want, " ")+" ", port+" ")
			if is != has {
				t.Errorf("%s: port %s is served: %v, want %v", when, port, is, has)
			}
		}
	}

	c.serves("11=1 12=1")
	remove(named)

	_, err := c.try(lab.Director, "drover reload")
	want := file + ":1: include: no file is named " + named
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the reload says %v, want %q", err, want)
	}

	services("after a reload without the file", "80", "8080", "8081")
	write("named.conf", "8080")
	remove(one)
	c.run(lab.Director, "drover reload")
	services("after a reload without the pattern's last file", "80", "8080")
}
