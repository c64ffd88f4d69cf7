package site

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A fileWatcher notes what the statements of a site's file don't show.
type fileWatcher struct {
	syntax.Unwatched

	modified time.Time // of the newest among the file and its includes
	// places has FILE:LINE of each line that begins with @ID. Such a line looks as if it were for one of the site's
	// machines, but the ID is compared with the name of the administrator's.
	places []string
}

// Text implements syntax.Watcher.
func (w *fileWatcher) Text(path, text string) string {
	if info, err := os.Stat(path); err == nil && info.ModTime().After(w.modified) {
		w.modified = info.ModTime()
	}

	return text
}

// Line implements syntax.Watcher.
func (w *fileWatcher) Line(at syntax.Position, line string) error {
	if !strings.HasPrefix(strings.TrimSpace(line), "@") || len(w.places) == syntax.MaxShown {
		return nil
	}

	if place := fmt.Sprintf("%s:%d", at.File, at.Line); !slices.Contains(w.places, place) {
		w.places = append(w.places, place)
	}

	return nil
}
