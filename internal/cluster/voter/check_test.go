package voter_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowDamagedDataIsAnError(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t)
	o := s.options()
	s.start(o).Close()

	file := filepath.Join(o.Folder, "member", "snap", "db")
	metaPages := 2 * os.Getpagesize()
	good, err := os.ReadFile(file)
	must.NoError(t, err)

	for name, data := range map[string][]byte{
		"zeroed pages": slices.Concat(good[:metaPages], make([]byte, len(good)-metaPages)),
		"cut short":    good[:metaPages],
		"no database":  bytes.Repeat([]byte("text"), metaPages),
	} {
		must.NoError(t, os.WriteFile(file, data, 0o600))
		o.Listener = s.options().Listener
		if _, err := voter.Start(o); !errors.Is(err, voter.ErrDamaged) {
			t.Errorf("%s: Start returned %v, want %v", name, err, voter.ErrDamaged)
		}

		sum := sha256.Sum256(data)
		snapshot := filepath.Join(t.TempDir(), "snapshot")
		must.NoError(t, os.WriteFile(snapshot, slices.Concat(data, sum[:]), 0o600))
		if err := voter.Restore(snapshot, voter.Options{Folder: t.TempDir()}); !errors.Is(err, voter.ErrDamaged) {
			t.Errorf("%s: Restore returned %v, want %v", name, err, voter.ErrDamaged)
		}
	}

	must.NoError(t, os.WriteFile(file, good, 0o600))
	o.Listener = s.options().Listener
	s.start(o).Close()

	log, err := os.OpenFile(filepath.Join(o.Folder, "member", "wal", "0000000000000000-0000000000000000.wal"), os.O_RDWR, 0)
	must.NoError(t, err)
	defer log.Close()

	head := make([]byte, 4096)
	_, err = log.ReadAt(head, 0)
	must.NoError(t, err)
	_, err = log.WriteAt([]byte("X"), int64(bytes.Index(head, []byte(o.Name))))
	must.NoError(t, err)
	o.Listener = s.options().Listener
	if _, err := voter.Start(o); !errors.Is(err, voter.ErrDamaged) {
		t.Errorf("a wrong byte in the log: Start returned %v, want %v", err, voter.ErrDamaged)
	}
}

func TestFullDiskIsAnError(t *testing.T) {
	t.Parallel()
	need.Root(t)

	o := newSite(t).options()
	must.NoError(t, unix.Mount("tmpfs", o.Folder, "tmpfs", 0, "size=1m"))
	t.Cleanup(func() { must.NoError(t, unix.Unmount(o.Folder, unix.MNT_DETACH)) })

	if _, err := voter.Start(o); !errors.Is(err, voter.ErrFull) {
		t.Errorf("Start returned %v, want %v", err, voter.ErrFull)
	}
	if err := voter.CheckSpace(o.Folder); !errors.Is(err, voter.ErrFull) {
		t.Errorf("CheckSpace returned %v, want %v", err, voter.ErrFull)
	}
}
