package voter

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const (
	// minSpace is the free space below which a voter must stop. ext4 counts 16 MiB as free that not even root can use.
	minSpace = 32 << 20
	// logFileSize is the size of a file of etcd's log. etcd allocates the next one in advance, and
	// frees it when it stops.
	logFileSize = 64 << 20
	// startMargin keeps a voter that has just started from stopping again.
	startMargin = 16 << 20
)

// CheckSpace returns an error if the disk is too full for a voter to keep running in the folder. The caller must then
// close the voter: etcd ends the whole process when a write fails.
func CheckSpace(folder string) error { return needSpace(folder, minSpace) }

// CheckDisk returns an error unless a voter can start in the folder. On a disk that fails, etcd
// would end the process again and again.
func CheckDisk(folder string) error {
	need := uint64(minSpace + startMargin + logFileSize)
	if !HasData(folder) {
		need += logFileSize
	}

	if err := needSpace(folder, need); err != nil {
		return err
	}

	f, err := os.CreateTemp(folder, "probe")
	if err == nil {
		_, err = f.WriteString("probe")
		err = cmp.Or(err, unix.Fdatasync(int(f.Fd())), f.Close(), os.Remove(f.Name()))
	}

	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return fmt.Errorf("the disk fails: %w", errno)
	}

	return err
}

func needSpace(folder string, need uint64) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(folder, &disk); err != nil {
		return &os.PathError{Op: "statfs", Path: folder, Err: err}
	}

	// A file system without a limit reports no blocks.
	if free := disk.Bfree * uint64(disk.Bsize); disk.Blocks > 0 && free < need {
		return fmt.Errorf("%w: %d MiB are free, expected %d", ErrFull, free>>20, need>>20)
	}

	return nil
}
