package backupcmd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

func TestStoreCommands(t *testing.T) {
	t.Parallel()

	repository := t.TempDir() + "/site"
	if err := os.Mkdir(repository, 0o700); err != nil {
		t.Fatal(err)
	}

	const rewind = "rewind @ --to 2020-01-01T12:04:00Z --into "
	for _, row := range [][2]string{
		{"serve", "expected the repository's folder"},
		{"serve @/missing", "no such file"},
		{"serve @", "<nil>"},
		{"append-only", "expected the repository's folder"},
		{"append-only @ 6m", "expected days"},
		{"append-only @/.. 1d", "holds others"},
		{"append-only @ 0d", "expected days"},
		{rewind + "@2", "has no history"},
		{"append-only @ 3650d", "keeps 3,650 days."}, // deploy reads these answers
		{"append-only @ 1d", "keeps 1 day."},
		{"append-only @", "keeps 1 day."},
		{"rewind @ --into @2", "--to TIME"},
		{"rewind @ --into @2 --to soon", `--to "soon"`},
		{rewind + "@/new", "outside the repository"},
		{rewind + "@2", "Some may be missing"},
		{rewind + "@2", "file exists"},
		{"append-only @ off", "is not append-only"},
	} {
		var out strings.Builder
		cmd := Command(&ui.Env{Stdin: strings.NewReader(""), Stdout: &out})
		cmd.SilenceErrors = true
		cmd.SilenceUsage = true
		cmd.SetArgs(strings.Fields(strings.ReplaceAll(row[0], "@", repository)))
		fmt.Fprint(&out, cmd.Execute())
		if !strings.Contains(out.String(), row[1]) {
			t.Errorf("%s: got %q, want %q", row[0], &out, row[1])
		}
	}
}
