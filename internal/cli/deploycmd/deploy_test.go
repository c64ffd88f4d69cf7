package deploycmd

import (
	"bufio"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/deploy"
)

func TestDeployAsksAgain(t *testing.T) {
	var said strings.Builder
	d := &dialogue{env: &ui.Env{Stderr: &said}, terminal: os.Stdin, lines: bufio.NewReader(strings.NewReader("no\n\n"))}
	err := d.answer(t.Context(), deploy.Question{Text: "Where", Default: "here", Accept: func(answer string) error {
		if answer != "here" {
			return errors.New("not there")
		}
		return nil
	}}, false)

	if want := "Where [here]: not there\nWhere [here]: "; err != nil || said.String() != want {
		t.Errorf("got %q, %v; want %q", &said, err, want)
	}
}
