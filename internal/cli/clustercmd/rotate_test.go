package clustercmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

type failingRotator map[string]error

func (r failingRotator) Check(context.Context, ...string) error      { return r["check"] }
func (r failingRotator) Rotate(_ context.Context, name string) error { return r[name] }

func TestRotateSaysWhatItDid(t *testing.T) {
	for fails, want := range map[string]string{
		"check":    "EOF\nthe rotation has not begun",
		"sync.key": "sync.key: EOF\nnot finished with sync.key: run this command again",
		"":         "\nReplaced sync.key, director.key, agent.key.\nKept.\nrs1 accepts the old values",
	} {
		var out strings.Builder
		f := rotateFlags{without: []string{"rs1"}}

		err := f.run(t.Context(), &ui.Printer{Out: &out}, failingRotator{fails: io.EOF}, []string{"sync.key", "director.key"}, "Kept.")
		got := out.String() + fmt.Sprint(err)
		if !strings.HasPrefix(got, want) || (err == nil) != (fails == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
