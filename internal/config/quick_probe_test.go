package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestQuickProbe(t *testing.T) {
	for _, row := range []struct {
		lines, warning string
		want           lvs.ServiceFlags
	}{
		{lines: "protocol TCP"},
		{lines: "protocol TCP\nquick_probe", want: lvs.QuickProbe},
		{lines: "protocol TCP\nquick_probe off"},
		{lines: "protocol TCP\nquick_probe 0", warning: "expected on, off, true, false, yes or no"},
		{lines: "protocol UDP\nquick_probe", warning: "it needs TCP: it is ignored"},
	} {
		file := filepath.Join(t.TempDir(), "keepalived.conf")
		text := "virtual_server 192.0.2.1 80 {\nlb_algo rr\nlb_kind DR\n" + row.lines + "\nreal_server 198.51.100.11 80 {\n}\n}\n"
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

		c, findings, err := Load(file, Options{})
		must.NoError(t, err)

		warning := ""
		for _, f := range findings {
			warning += f.Reason
		}

		got := c.VirtualServers[0].Template.Flags
		if got != row.want || !strings.HasSuffix(warning, row.warning) || row.warning == "" && warning != "" {
			t.Errorf("%q: flags %#x and warning %q, want %#x and %q", row.lines, got, warning, row.want, row.warning)
		}
	}
}
