package recipe

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// MariaDB reads tmpdir only when it starts. On a new server, the last start of a run is the restart by init.
func TestTemporaryFolderComesBeforeInit(t *testing.T) {
	got := map[string][]string{}
	for _, task := range newScene(site.WordPress, 2).tasks(t) {
		switch {
		case task.File != nil && strings.Contains(task.File.Content, "\ntmpdir = /var/tmp\n"):
			got[task.Machine] = append(got[task.Machine], "tmpdir")
		case strings.HasPrefix(task.Script, "drover mariadb init"):
			got[task.Machine] = append(got[task.Machine], "init")
		}
	}

	want := map[string][]string{"rs1": {"tmpdir", "init"}, "rs2": {"tmpdir", "init"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
