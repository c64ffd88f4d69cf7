package cli

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestAgentKeywords checks that docs/reference/agent-keywords.md matches the keyword tables.
func TestAgentKeywords(t *testing.T) {
	t.Parallel()

	got, err := os.ReadFile("../../docs/reference/agent-keywords.md")
	if err != nil {
		t.Fatal(err)
	}

	want, complaint, status := typed(t, "agent", "keywords")
	if status != 0 || complaint != "" {
		t.Fatalf("exit status %d: %s", status, complaint)
	}
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("docs/reference/agent-keywords.md: run: go run ./cmd/drover agent keywords > docs/reference/agent-keywords.md (-want +got):\n%s", diff)
	}
}
