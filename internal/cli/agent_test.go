package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/must"
)

const agentPage = "../../docs/reference/agent-keywords.md"

// TestAgentKeywords checks that docs/reference/agent-keywords.md matches the keyword tables.
func TestAgentKeywords(t *testing.T) {
	t.Parallel()

	got, err := os.ReadFile(agentPage)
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

// TestAgentExamples checks each example of the page as a whole drover.conf.
func TestAgentExamples(t *testing.T) {
	t.Parallel()

	for _, example := range manual.Blocks(t, agentPage) {
		file := filepath.Join(t.TempDir(), "drover.conf")
		must.NoError(t, os.WriteFile(file, []byte(example.Text()), 0o600))

		// The summary would go on with the number of warnings.
		stdout, stderr, _ := typed(t, "agent", "check", "-f", file)
		if !strings.HasSuffix(stdout, ", 0 errors\n") {
			t.Errorf("agent-keywords.md:%d: the example of %s:\n%s%s", example.Line, example.Heading, stdout, stderr)
		}
	}
}

func TestEachAgentBlockHasAnExample(t *testing.T) {
	t.Parallel()

	page, err := os.ReadFile(agentPage)
	must.NoError(t, err)

	for _, m := range regexp.MustCompile(`(?m)^##+ ((\w+).*)$`).FindAllStringSubmatch(string(page), -1) {
		heading, block := m[1], m[2]
		if example := manual.Below(t, agentPage, heading)[0]; !strings.Contains(example.Text(), block+" ") {
			t.Errorf("agent-keywords.md:%d: the example lacks the block %s", example.Line, block)
		}
	}
}
