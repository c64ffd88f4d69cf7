package voter

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
)

// Restore fills o.Folder from a file that etcd.Client.Snapshot has written. The folder must have no data. Start then
// runs a new cluster with this one member. After an error, the folder is as it was.
//
// Revisions are fencing tokens, so they must not repeat the revisions that were used after the snapshot, also if it is
// restored twice. Restore raises the revision to the time in microseconds: no cluster counts that fast, and JSON's
// numbers hold it.
func Restore(file string, o Options) (err error) {
	if HasData(o.Folder) {
		return fmt.Errorf("%s has etcd's data: expected an empty folder", o.Folder)
	}

	if err := os.MkdirAll(o.Folder, 0o700); err != nil {
		return err
	}

	temporary, err := os.MkdirTemp(o.Folder, "restore")
	if err != nil {
		return err
	}
	defer func() {
		_ = os.RemoveAll(temporary)
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, r)
		}
		if err != nil {
			err = fmt.Errorf("restore etcd's snapshot: %w", err)
		}
	}()

	if err := checkSum(file); err != nil {
		return err
	}

	if err := runChecker(file); err != nil { // the sum may have been made from a damaged database
		return err
	}

	snapshots := snapshot.NewV3(newLogger(slog.New(slog.DiscardHandler)))
	saved, err := snapshots.Status(file)
	if err != nil {
		return err
	}

	u := peerURL(o.Address)
	err = snapshots.Restore(snapshot.RestoreConfig{
		SnapshotPath:        file,
		OutputDataDir:       temporary,
		Name:                o.Name,
		PeerURLs:            []string{u.String()},
		InitialCluster:      o.Name + "=" + u.String(),
		InitialClusterToken: rand.Text(),
		RevisionBump:        revisionBump(saved.Revision, time.Now()),
		MarkCompacted:       true,
	})
	if err != nil {
		return err
	}

	if err := os.RemoveAll(filepath.Join(o.Folder, "member")); err != nil {
		return err
	}

	return os.Rename(filepath.Join(temporary, "member"), filepath.Join(o.Folder, "member"))
}

// checkSum compares a snapshot with the SHA-256 at its end. etcd opens the file before it does that, and bbolt reports
// a missing page with a panic in a goroutine of its own.
func checkSum(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return err
	}

	hash := sha256.New()
	if _, err := io.CopyN(hash, f, info.Size()-sha256.Size); err != nil {
		return err
	}

	if sum, err := io.ReadAll(f); err != nil || !bytes.Equal(sum, hash.Sum(nil)) {
		return cmp.Or(err, fmt.Errorf("%s is damaged, or is no snapshot", file))
	}

	return nil
}

// revisionBump returns what raises a revision to the time in microseconds, and at least a billion.
func revisionBump(revision int64, now time.Time) uint64 {
	return uint64(max(now.UnixMicro()-revision, 1e9))
}
