package vrrpconf_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "k.conf")
	must.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}
