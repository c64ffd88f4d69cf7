package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster/secrets"
)

func TestDrawSecretsFailsIfOneDiffers(t *testing.T) {
	var out strings.Builder
	states := []secrets.State{{Path: "/etc/drover/sync.key", Status: secrets.Same}}
	if err := drawSecrets(&printer{w: &out}, states); err != nil {
		t.Fatal(err)
	}
	states = append(states, secrets.State{Path: "/etc/drover/director.key", Status: secrets.Differs, Err: errors.New("move it away")})
	err := drawSecrets(&printer{w: &out}, states)
	if failure, ok := errors.AsType[*exitError](err); !ok || failure.status != 1 || !strings.Contains(out.String(), "move it away") {
		t.Errorf("got %v and:\n%s", err, &out)
	}
}
