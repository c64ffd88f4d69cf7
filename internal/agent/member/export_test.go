package member

import (
	"archive/zip"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/test/must"
)

// sampleExport has the keys of no real cluster. Its password is "sample", with scrypt's lowest work factor.
const sampleExport = "testdata/export-1.zip"

func TestOpensExportOfVersion1(t *testing.T) {
	must.NoError(t, CheckBackup(sampleExport))
	archive, err := zip.OpenReader(sampleExport)
	must.NoError(t, err)
	defer archive.Close()

	director, err := fs.ReadFile(archive, exportedDirector)
	must.NoError(t, err)
	folder := t.TempDir()
	must.NoError(t, cluster.Import(folder, director, "sample"))

	s, err := cluster.OpenOn(folder, memory.New().Client())
	must.NoError(t, err)
	defer s.Close()

	if key, err := s.Stored("secret/sync.key"); err != nil || len(key.Data) == 0 || s.Self().Name != "lvs1" {
		t.Errorf("got the director %q, %d bytes of its secret, and %v", s.Self().Name, len(key.Data), err)
	}

	// The hourly backups have the format of this snapshot.
	snapshot, err := Unpack(sampleExport, folder)
	must.NoError(t, err)
	o := voter.Options{Name: s.Self().ID, Folder: t.TempDir(), Address: netip.MustParseAddrPort("192.0.2.1:7421")}
	must.NoError(t, voter.Restore(snapshot, o))
	if !voter.HasData(o.Folder) {
		t.Error("the snapshot has left no data")
	}
}

func TestExportFiles(t *testing.T) {
	sample, err := os.ReadFile(sampleExport)
	must.NoError(t, err)
	t.Chdir(t.TempDir())

	for name, data := range map[string][]byte{"cut.zip": sample[:3000], "password": []byte("secret\n"), "empty": nil} {
		must.NoError(t, os.WriteFile(name, data, 0o600))
	}

	must.NoError(t, os.Symlink(filepath.Join("mnt", "cluster.zip"), "link"))

	for _, row := range []struct {
		check      func(string) error
		file, want string
	}{
		{checkExportTarget, "new.zip", ""},
		{checkExportTarget, "cut.zip", ""},
		{checkExportTarget, "empty", ""},
		{checkExportTarget, "password", "is not an export"},
		{checkExportTarget, "link", "a link"},
		{checkExportTarget, "mnt/cluster.zip", "no folder mnt"},
		{CheckBackup, "cut.zip", "cut short"},
		{CheckBackup, ".", "not a file"},
	} {
		err := row.check(row.file)
		if (err == nil) != (row.want == "") || (err != nil && !strings.Contains(err.Error(), row.want)) {
			t.Errorf("%s: got %v, want %q", row.file, err, row.want)
		}
	}
}
