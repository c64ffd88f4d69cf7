package member

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// The files in an export, which is a zip archive.
const (
	exportedDirector = "director.age"
	exportedState    = "etcd.db"
)

// Export writes what rebuilds the cluster after the loss of all directors: this director's identity, encrypted with the
// password, and a snapshot of the embedded etcd.
func Export(ctx context.Context, s *cluster.Session, file, password string) error {
	if err := checkExportTarget(file); err != nil {
		return err
	}

	director, err := s.Export(password)
	if err != nil {
		return err
	}

	return atomicfile.Fill(file, 0o600, func(w io.Writer) error {
		archive := zip.NewWriter(w)
		entry, err := archive.Create(exportedDirector)
		if err == nil {
			_, err = entry.Write(director)
		}
		if err == nil && len(s.Roster().Endpoints) == 0 {
			entry, err = archive.Create(exportedState)
			if err == nil {
				err = s.Etcd().Snapshot(ctx, &bounded{entry, maxSnapshot})
			}
		}

		return errors.Join(err, archive.Close())
	})
}

// checkExportTarget returns an error unless an export may take the place of file. It must not replace its own password,
// a device, or a link to the disk where the user expects it.
func checkExportTarget(file string) error {
	switch info, err := os.Lstat(file); {
	case errors.Is(err, fs.ErrNotExist):
		if _, err := os.Stat(filepath.Dir(file)); err != nil {
			return fmt.Errorf("there is no folder %s: make it first", filepath.Dir(file))
		}
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is a folder, a link or a device: expected the name of a file", file)
	case info.Size() > 0 && !isZip(file):
		return fmt.Errorf("%s exists, and is not an export: choose another name", file)
	}

	return nil
}

// isZip reports whether a file begins as a zip archive does.
func isZip(file string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()

	var magic [4]byte
	_, err = io.ReadFull(f, magic[:])
	return err == nil && string(magic[:]) == "PK\x03\x04"
}

// CheckBackup returns an error if file is not a regular file, or is a zip archive but not an export.
func CheckBackup(file string) error {
	switch info, err := os.Stat(file); {
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a file: expected a backup or an export", file)
	case isZip(file) && !IsExport(file):
		return fmt.Errorf("%s is cut short, or is not an export: copy it again", file)
	}

	return nil
}

// IsExport reports whether Export has written the file.
func IsExport(file string) bool {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return false
	}
	defer archive.Close()

	_, err = fs.Stat(archive, exportedDirector)
	return err == nil
}

// Import makes this machine the director that an export has saved. The machine needs that director's address. undo
// wipes it again.
func (n Newcomer) Import(file, password string) (undo func() error, err error) {
	if err := CheckOutside(n.Folder); err != nil {
		return nil, err
	}

	files, err := n.Settings.etcdFiles()
	if err != nil {
		return nil, err
	}

	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer archive.Close()

	director, err := fs.ReadFile(archive, exportedDirector)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}

	if undo, err = makeFolder(n.Folder); err != nil {
		return nil, err
	}

	err = files.store(n.Folder)
	if err == nil {
		err = cluster.Import(n.Folder, director, password)
	}
	if err == nil {
		err = checkAddress(n.Folder)
	}
	if err != nil {
		return nil, errors.Join(err, undo())
	}

	return undo, nil
}

// checkAddress returns an error unless this machine has the address that the roster has for it.
func checkAddress(folder string) error {
	s, err := cluster.Open(folder)
	if err != nil {
		return err
	}
	defer s.Close()

	self := s.Self()
	l, err := net.Listen("tcp", netip.AddrPortFrom(self.Address.Addr(), 0).String())
	if err != nil {
		return fmt.Errorf("the export is that of %s: give this machine its address %v first",
			self.Name, self.Address.Addr())
	}

	return l.Close()
}

// Unpack writes the snapshot of an export into the cluster's folder, and returns its path. The caller deletes it.
func Unpack(file, folder string) (string, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return "", err
	}
	defer archive.Close()

	state, err := archive.Open(exportedState)
	if err != nil {
		return "", ErrOutsideEtcd
	}
	defer state.Close()

	snapshot := filepath.Join(folder, "unpacked.db")
	return snapshot, atomicfile.Fill(snapshot, 0o600, func(w io.Writer) error {
		_, err := io.Copy(&bounded{w, maxSnapshot}, state)
		return err
	})
}
