package director

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
)

func TestPIDFile(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "pid")
	remove := writePIDFiles(path, &config.Process{}, slog.New(slog.DiscardHandler))
	if got, err := os.ReadFile(path); string(got) != fmt.Sprintln(os.Getpid()) {
		t.Errorf("the file has %q (%v)", got, err)
	}

	remove()
	if _, err := os.Stat(path); err == nil {
		t.Error("the file stays")
	}
}
