package clustercmd

import (
	"errors"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
)

func TestDrawSecretsFailsIfOneDiffers(t *testing.T) {
	var out strings.Builder
	states := []secrets.State{{Path: "/etc/drover/sync.key", Status: secrets.Same}}
	if err := drawSecrets(&ui.Printer{Out: &out}, states); err != nil {
		t.Fatal(err)
	}

	states = append(states, secrets.State{Path: "/etc/drover/director.key", Status: secrets.Differs, Err: errors.New("move it away")})
	err := drawSecrets(&ui.Printer{Out: &out}, states)
	failure, ok := errors.AsType[*exit.Error](err)
	if !ok || failure.Status != 1 || !strings.Contains(out.String(), "move it away") {
		t.Errorf("got %v and:\n%s", err, &out)
	}
}
