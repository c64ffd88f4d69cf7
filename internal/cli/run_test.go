package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// TestMain runs drover instead of the tests if the program was started as `lab ...`, `demo ...` or ipvsadm. A lab runs
// its own program on its nodes.
func TestMain(m *testing.M) {
	named := strings.HasPrefix(filepath.Base(os.Args[0]), "ipvsadm")
	if named || len(os.Args) > 1 && (os.Args[1] == "lab" || os.Args[1] == "demo") {
		os.Exit(Run(ui.SystemEnv(), os.Args))
	}
	os.Exit(m.Run())
}

// runDrover runs a command line and returns its exit status and its output.
func runDrover(args ...string) (status int, stdout, stderr string) {
	var out, errs bytes.Buffer
	env := &ui.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Getenv: func(string) string { return "" }}
	status = Run(env, append([]string{"drover"}, args...))
	return status, out.String(), errs.String()
}

// typed runs a command line of drover in this process.
func typed(t *testing.T, args ...string) (stdout, stderr string, status int) {
	t.Helper()
	var out, errs bytes.Buffer
	env := &ui.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Getenv: func(string) string { return "" }}
	status = Run(env, append([]string{"drover"}, args...))
	return out.String(), errs.String(), status
}
