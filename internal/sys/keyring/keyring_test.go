package keyring

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	other := t.TempDir() + "/key"
	for path, text := range map[string]string{"key": "old\n", "key.next": "new", other: "old", "conf": "passwd old }"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if diff := cmp.Diff([][]byte{[]byte("new")}, Staged("key", os.ReadFile)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	for used, isCopy := range map[string]bool{"./key": false, "key.next": false, "missing": false, other: true, "conf": true} {
		if err := RefuseCopy(used, "key"); (err != nil) != isCopy {
			t.Errorf("%s: %v", used, err)
		}
	}

	if id := ID("abc\n"); id != "ba7816bf" {
		t.Errorf("the ID is %s", id)
	}
}
