package ui

import (
	"os"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// A pipe gets no colours.
func TestPrinterOfPipe(t *testing.T) {
	r, w, err := os.Pipe()
	must.NoError(t, err)
	defer r.Close()
	defer w.Close()

	env := &Env{Stdout: w, Getenv: func(string) string { return "" }}
	if NewPrinter(env).Color {
		t.Error("colours in a pipe")
	}
}
