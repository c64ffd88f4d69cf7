package pins

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestLockExcludes(t *testing.T) {
	path := t.TempDir()
	unlock, err := LockFolder(path, 0)
	must.NoError(t, err)

	start := time.Now()
	_, err = LockFolder(path, 30*time.Millisecond)
	if waited := time.Since(start); waited < 30*time.Millisecond {
		t.Errorf("gave up after %v", waited)
	}
	if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), path) {
		t.Errorf("error %v, want ErrLocked and the folder", err)
	}

	unlock()
	unlock, err = LockFolder(path, LockWait) // the waiter that gave up still gets the lock, and releases it
	if err != nil {
		t.Fatalf("after the unlock: %v", err)
	}

	unlock()
}

func TestLockWaits(t *testing.T) {
	path := t.TempDir()
	unlock, err := LockFolder(path, 0)
	must.NoError(t, err)

	got := make(chan error)
	go func() {
		second, err := LockFolder(path, 10*time.Second)
		if err == nil {
			second()
		}
		got <- err
	}()

	select {
	case err := <-got:
		t.Fatalf("did not wait: %v", err)
	case <-time.After(20 * time.Millisecond):
	}

	unlock()
	must.NoError(t, <-got)
}

// A process that waited for a folder which the holder removed must not use it, nor mistake a new folder of the same
// name for it.
func TestLockOfRemovedFolder(t *testing.T) {
	path := filepath.Join(t.TempDir(), "folder")
	must.NoError(t, os.Mkdir(path, 0o700))
	opened, err := os.Open(path)
	must.NoError(t, err)
	defer opened.Close()

	if !isAt(opened, path) {
		t.Error("the folder is not at its path")
	}

	must.NoError(t, os.Remove(path))
	if isAt(opened, path) {
		t.Error("a removed folder counts as being there")
	}
	if _, err := LockFolder(path, 0); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("error %v, want fs.ErrNotExist", err)
	}

	must.NoError(t, os.Mkdir(path, 0o700))
	if isAt(opened, path) {
		t.Error("a new folder counts as the removed one")
	}
}
