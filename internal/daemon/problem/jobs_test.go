package problem

import (
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestWithoutScheduledWork(t *testing.T) {
	var s status.Snapshot
	s.Verdict.Problems = []status.Problem{{Code: JobFailed}, {Code: ServerDown}, {Code: status.BackupNotCopied}}

	if got := WithoutScheduledWork(&s).Verdict.Problems; len(got) != 1 || got[0].Code != ServerDown {
		t.Errorf("got %v, want only %s", got, ServerDown)
	}
	if s.Verdict.Problems[0].Code != JobFailed {
		t.Error("the snapshot has changed")
	}
}
