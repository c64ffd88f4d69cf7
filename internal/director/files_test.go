package director

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/test/must"
)

func TestContainerContinuesItsNewestChanges(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, age := range map[string]time.Duration{"director_9.changes": time.Hour, "director_70.changes": 2 * time.Hour} {
		at := time.Now().Add(-age)
		must.NoError(t, errors.Join(os.Mkdir(name, 0o700), os.WriteFile(filepath.Join(name, "audit.jsonl"), []byte(name), 0o600), os.Chtimes(name, at, at)))
	}

	for _, path := range []string{"director_netns-a.json", "director_container.json", "director_container.json"} {
		must.NoError(t, adoptChanges(pools.Store{Path: path, LegacyGlob: "director_[0-9]*.json"}))
	}

	if got, err := os.ReadFile("director_container.changes/audit.jsonl"); string(got) != "director_9.changes" {
		t.Errorf("the audit trail is that of %q (%v)", got, err)
	}
}
