package ui

import (
	"testing"

	"github.com/drover-lvs/drover/internal/text/progress"
)

func TestProgressText(t *testing.T) {
	t.Parallel()

	for want, r := range map[string]progress.Report{
		"starting":                               {Step: "starting"},
		"reading: 1,200 files":                   {Step: "reading", Done: 1200, Unit: "files"},
		"reading: 12 files":                      {Step: "reading", Done: 12, Total: 10, Unit: "files"},
		"reading: 1 of 4 tables (25%), 4 s left": {Step: "reading", Done: 1, Total: 4, Unit: "tables", Left: 4.2},
		"unpacking: 1.5 GiB of 6 GiB (25%), 3 min 12 s left": {Step: "unpacking", Done: 3 << 29, Total: 6 << 30, Unit: progress.Bytes, Left: 192},
	} {
		if got := ProgressText(r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
