package voter

import (
	"log/slog"
	"strings"
	"testing"
)

func TestLogDropsRepeats(t *testing.T) {
	var text strings.Builder
	log := newLogger(slog.New(slog.NewTextHandler(&text, nil)))
	for range 100 {
		log.Warn("a peer is away")
		log.Error("the disk is full")
	}

	got := text.String()
	if strings.Count(got, "\n") != 1 || !strings.Contains(got, `level=WARN msg="etcd: the disk is full"`) {
		t.Errorf("logged:\n%s", got)
	}
}
