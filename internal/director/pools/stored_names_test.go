package pools

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/config"
)

// TestStoredNameInGBK: an override that version 0.1.0 stored under a mangled name still applies, also after another
// restart.
func TestStoredNameInGBK(t *testing.T) {
	t.Parallel()

	const text = "virtual_server_group \xcd\xf8 { 192.0.2.1 80 }\nvirtual_server group \xcd\xf8 {\nprotocol TCP\n" +
		"real_server 198.51.100.11 80 { }\nreal_server 198.51.100.12 80 { }\n}"
	const state = `{"version":1,"overrides":[{"virtual_server":"[\ufffd\ufffd]:tcp","real_server":"[198.51.100.11]:tcp:80","weight":7}]}`
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t)
		file := filepath.Join(t.TempDir(), "keepalived.conf")
		err := errors.Join(os.WriteFile(file, []byte(text), 0o600), os.WriteFile(s.store.Path, []byte(state), 0o600))
		if err == nil {
			s.config, _, err = config.Load(file, config.Options{})
		}
		if err != nil {
			t.Fatal(err)
		}

		for range 2 {
			s.run()
			s.wants("at the start", "TCP 192.0.2.1:80 wlc: 198.51.100.11:80=7 198.51.100.12:80=1")
			s.end()
		}
	})
}
