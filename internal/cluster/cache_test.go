package cluster

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

func TestFileCacheReadsOnlyChanges(t *testing.T) {
	defer func(old time.Duration) { settleTime = old }(settleTime)

	var cache fileCache[string]
	var got []string
	path := filepath.Join(t.TempDir(), "file")
	read := func(change error) {
		if change != nil {
			t.Fatal(change)
		}

		text, _ := cache.read(path, func(path string) (string, error) {
			data, err := os.ReadFile(path)
			got = append(got, "read")
			return string(data), err
		})

		got = append(got, text)
	}

	settleTime = time.Hour
	read(os.WriteFile(path, []byte("a"), 0o600))
	read(nil)
	settleTime = -time.Hour
	read(nil)
	read(nil)
	read(atomicfile.Write(path, []byte("b"), 0o600))
	time.Sleep(20 * time.Millisecond) // the kernel's clock for files ticks
	read(os.WriteFile(path, []byte("c"), 0o600))
	read(os.Remove(path))

	want := []string{"read", "a", "read", "a", "read", "a", "a", "read", "b", "read", "c", "read", ""}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestMemoIsBounded(t *testing.T) {
	var m memo[int, bool]
	for i := range maxRemembered + 2 {
		m.store(i, true)
	}

	if len(m.values) != 2 {
		t.Errorf("it has %d values", len(m.values))
	}
}
