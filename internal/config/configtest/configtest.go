// Package configtest loads configurations for the tests of the parts.
package configtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
)

// Load loads a text with the given parts. It returns the findings as "KEYWORD: REASON".
func Load(t *testing.T, text string, parts ...*config.Part) (c *config.Config, reasons []string) {
	t.Helper()

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	c, findings, err := config.Load(file, config.Options{Parts: parts})
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range findings {
		reasons = append(reasons, f.Keyword+": "+f.Reason)
	}

	return c, reasons
}

// Shows fails the test unless "drover config show" prints want for c. It takes any run of blanks
// and line ends as one blank.
func Shows(t *testing.T, c *config.Config, want string) {
	t.Helper()
	var text strings.Builder
	err := c.WriteText(&text)
	if got := strings.Join(strings.Fields(text.String()), " "); err != nil || !strings.Contains(got, want) {
		t.Errorf("got %q, %v; want it to contain %q", got, err, want)
	}
}
