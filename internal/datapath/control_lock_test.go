package datapath

import (
	"errors"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestCloseGivesTheLockBack: a writer blocks other writers until Close, and a reader blocks none.
func TestCloseGivesTheLockBack(t *testing.T) {
	stubPrograms(t)
	f := mountedFolder(t)
	links.AddVeth(t, frontName, "peer")

	_, err := Load(Options{Interfaces: []string{frontName}, Connections: minConnections})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, Unload()) })

	reader, err := Open(false)
	must.NoError(t, err)
	defer reader.Close() //nolint:errcheck // only read

	writer, err := Open(true)
	must.NoError(t, err)
	if unlock, err := pins.LockFolder(f.Path(), 20*time.Millisecond); !errors.Is(err, pins.ErrLocked) {
		t.Errorf("a second writer: %v, want %v", err, pins.ErrLocked)
		if err == nil {
			unlock()
		}
	}

	must.NoError(t, writer.Close())
	unlock, err := pins.LockFolder(f.Path(), pins.LockWait)
	must.NoError(t, err)
	unlock()
}
