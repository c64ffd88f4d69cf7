package director

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/test/must"
)

// TestDumpMode wants the modes that keepalived 2.2.7 gives its dumps.
func TestDumpMode(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		name       string
		flag, file *fs.FileMode
		want       fs.FileMode
	}{
		{name: "by default", want: 0o600},
		{name: "umask", file: new(fs.FileMode(0o022)), want: 0o644},
		{name: "--umask wins", flag: new(fs.FileMode(0o027)), file: new(fs.FileMode(0o022)), want: 0o640},
	} {
		folder := t.TempDir()
		o := &Options{Umask: row.flag, Getenv: func(name string) string { return map[string]string{"TMPDIR": folder}[name] }}
		d := dumpFile{name: "test.data", write: func(io.Writer) error { return nil }}
		must.NoError(t, d.rewrite(o, &config.Process{Umask: row.file}))

		if got := must.Get(os.Stat(filepath.Join(folder, d.name))).Mode(); got != row.want {
			t.Errorf("%s: got %v, want %v", row.name, got, row.want)
		}
	}
}

func TestDumpPathWithoutTMPDIR(t *testing.T) {
	t.Parallel()

	for _, value := range []string{"", "relative"} {
		d := dumpFile{name: "keepalived.data"}
		got := d.path(&Options{Getenv: func(string) string { return value }}, &config.Process{})
		if got != "/tmp/keepalived.data" {
			t.Errorf("TMPDIR=%s: got %s", value, got)
		}
	}
}
