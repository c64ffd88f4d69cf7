package disk

import (
	"os"
	"os/exec"
	"testing"
)

func TestPinnedFilesOutliveTheirFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := func(script string) {
		if out, err := exec.Command("sh", "-exc", script).CombinedOutput(); err != nil {
			t.Errorf("%v:\n%s", err, out)
		}
	}

	sh("mkdir -p tree/d out; echo page >tree/d/f; echo secret >out/f; ln -s ../out tree/link")
	used := "."
	err := Pin("tree", []string{"link/f", "link", "d", "d/f"}, func(links string) {
		used = links
		sh("rm -r tree/d; ln -s ../out tree/d; cd " + links + `; test "$(ls) $(cat d/f)" = "d page"`)
	})

	if _, left := os.Stat(used); err != nil || left == nil {
		t.Errorf("got %v, and %s is left", err, used)
	}
}
