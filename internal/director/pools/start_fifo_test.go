package pools

import (
	"bytes"
	"log/slog"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config"
)

// TestInitFileIsFIFO: a FIFO that no program reads does not block the start.
func TestInitFileIsFIFO(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}

	var log bytes.Buffer
	d := &Director{config: &config.Config{Files: []config.InitFile{{Path: path, Overwrite: true}}}}
	d.host.Log = slog.New(slog.NewTextHandler(&log, nil))

	done := make(chan struct{})
	go func() {
		d.initFiles(d.config)
		close(done)
	}()

	select {
	case <-done:
	case <-time.After(30 * time.Second):
		t.Fatal("initFiles does not return")
	}

	if !strings.Contains(log.String(), "can't write a track_file") {
		t.Errorf("the log has %q", &log)
	}
}
