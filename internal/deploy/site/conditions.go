package site

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A conditionWatcher collects the lines that begin with @ID. Such a line looks as if it were for one of the site's
// machines, but the ID is compared with the name of the administrator's.
type conditionWatcher struct {
	syntax.Unwatched
	places []string // FILE:LINE
}

// Line implements syntax.Watcher.
func (w *conditionWatcher) Line(at syntax.Position, line string) error {
	if !strings.HasPrefix(strings.TrimSpace(line), "@") || len(w.places) == syntax.MaxShown {
		return nil
	}

	if place := fmt.Sprintf("%s:%d", at.File, at.Line); !slices.Contains(w.places, place) {
		w.places = append(w.places, place)
	}

	return nil
}
