package nginx

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/test/must"
)

func TestLimitsOfIncludes(t *testing.T) {
	const refusal = "the includes add up to more than"
	halfOfTheLimit := strings.Repeat("\n", convert.MaxInput/2)

	for _, row := range []struct {
		name, text string
		includes   int
		want       string
	}{
		{"within the limits", halfOfTheLimit, 1, "<nil>"},
		{"too many bytes", halfOfTheLimit, 2, refusal},
		{"too many files", "\n", maxFiles, refusal},
	} {
		t.Run(row.name, func(t *testing.T) {
			folder := t.TempDir()
			must.NoError(t, os.WriteFile(filepath.Join(folder, "part"), []byte(row.text), 0o644))

			_, err := Import(filepath.Join(folder, "conf"), strings.Repeat("include part;\n", row.includes))
			if !strings.Contains(fmt.Sprint(err), row.want) {
				t.Errorf("got %v, want %s", err, row.want)
			}
		})
	}
}
