package realservercmd

import (
	"os"
	"path/filepath"
	"testing"
)

func TestBootVIPs(t *testing.T) {
	for _, row := range []struct{ name, file, text, want string }{
		{"the agent's block", "drover.conf", "realserver {\n vip 192.0.2.100\n tunnel xdp\n}\n", "192.0.2.100"},
		{"a mistake in another block", "drover.conf", "realserver {\n vip 192.0.2.100\n}\nfiles {\n what\n}\n", "192.0.2.100"},
		{"no block", "drover.conf", "directors {\n}\n", ""},
		{"saved", "realserver.saved", "realserver up --vip 192.0.2.100 --vip 2001:db8::1 --tunnel xdp --clamp-mss\n", "192.0.2.100, 2001:db8::1"},
	} {
		t.Run(row.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), row.file)
			if err := os.WriteFile(path, []byte(row.text), 0o644); err != nil {
				t.Fatal(err)
			}
			if vips, err := bootVIPs(path); err != nil || joined(vips) != row.want {
				t.Errorf("VIPs %v (%v), want %s", vips, err, row.want)
			}
		})
	}
}
