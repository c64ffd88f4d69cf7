package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/net/flavor"
)

// Unpack unpacks the archive of a server with the version v into the new folder increment. For a
// full backup, increment equals data. For any other backup, increment is a folder beside data, and
// data has the prepared base. Call Prepare next.
func Unpack(ctx context.Context, v flavor.Version, r io.Reader, data, increment string) error {
	return dialectOf(v).unpack(ctx, r, data, increment)
}

func (mariaDialect) unpack(ctx context.Context, r io.Reader, _, folder string) error {
	if err := os.Mkdir(folder, 0o700); err != nil {
		return err
	}

	cmd := tool.Command(ctx, "mbstream", "--extract", "--directory="+folder)
	cmd.Stdin = r
	if err := cmd.Run(); err != nil {
		return err
	}

	// An .isl file points to a table outside the data directory, and so to the live server's file.
	links, err := fs.Glob(os.DirFS(folder), "*/*.isl")
	for _, link := range links {
		err = errors.Join(err, os.Remove(filepath.Join(folder, link)))
	}

	return err
}

// backupOptions is the file in which mariadb-backup notes the page size, the system tablespace and the key management.
const backupOptions = "backup-my.cnf"

// Prepare makes the unpacked full backup in data consistent. If increment is a different folder, Prepare applies the
// incremental backup in it to data and deletes that folder.
func Prepare(ctx context.Context, v flavor.Version, data, increment string) error {
	return dialectOf(v).prepare(ctx, data, increment)
}

func (mariaDialect) prepare(ctx context.Context, data, increment string) error {
	cmd := tool.Command(ctx, "mariadb-backup",
		"--defaults-file="+filepath.Join(data, backupOptions), "--prepare", openFiles(), "--target-dir="+data)
	if increment == data {
		return completed(cmd)
	}

	cmd.Args = append(cmd.Args, "--incremental-dir="+increment)
	if err := completed(cmd); err != nil {
		return err
	}

	return os.RemoveAll(increment)
}

// CheckUnused fails if a server has a data directory open, whatever socket it listens on.
func CheckUnused(data string) error {
	// MySQL loses its lock on each file that it clones, but it never clones its temporary tablespaces.
	for _, name := range []string{"aria_log_control", "ibdata1", "ibtmp1", "#innodb_temp/temp_1.ibt"} {
		f, err := os.Open(filepath.Join(data, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}

		lock := unix.Flock_t{Type: unix.F_WRLCK}
		lockErr := unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock)
		if err := errors.Join(lockErr, f.Close()); err != nil {
			return err
		}

		if lock.Type != unix.F_UNLCK {
			return fmt.Errorf("process %d uses %s but does not answer: stop it, or correct socket in the configuration",
				lock.Pid, data)
		}
	}

	return nil
}

// FlavorIn returns the flavor of the server whose files are in a data directory, or "" if the flavor is unknown.
func FlavorIn(data string) flavor.Flavor {
	typicalFiles := map[string]flavor.Flavor{"mysql.ibd": flavor.MySQL, "mysql/global_priv.frm": flavor.MariaDB}
	for name, f := range typicalFiles {
		if _, err := os.Stat(filepath.Join(data, name)); err == nil {
			return f
		}
	}

	return ""
}

// CopyMachineFiles copies what belongs to the machine from an old data directory of MySQL to a restored
// directory: the settings of SET PERSIST, and the keys and certificates that clients may know.
func CopyMachineFiles(data, replaced string) error {
	if FlavorIn(replaced) != flavor.MySQL {
		return nil
	}

	entries, err := os.ReadDir(replaced)
	for _, e := range entries {
		name := e.Name()
		belongsToMachine := name == "mysqld-auto.cnf" || filepath.Ext(name) == ".pem"
		if !e.Type().IsRegular() || !belongsToMachine {
			continue
		}

		to := filepath.Join(data, name)
		copyErr := copyFile(filepath.Join(replaced, name), to, true)
		chmodErr := os.Chmod(to, 0o600)
		err = errors.Join(err, copyErr, chmodErr)
	}

	return err
}

// SetOwner sets the owner of all files in a restored data directory (data). It takes the owner from
// the subfolder mysql of the old data directory (replaced). If the subfolder does not exist and we are root,
// the owner is the user mysql.
func SetOwner(data, replaced string) error {
	uid, gid := -1, -1 // Lchown leaves an ID of -1 unchanged.

	var stat unix.Stat_t
	if unix.Stat(filepath.Join(replaced, "mysql"), &stat) == nil {
		uid, gid = int(stat.Uid), int(stat.Gid)
	} else if u, err := user.Lookup("mysql"); err == nil && os.Geteuid() == 0 {
		uid, _ = strconv.Atoi(u.Uid)
		gid, _ = strconv.Atoi(u.Gid)
	}

	return filepath.WalkDir(data, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, uid, gid))
	})
}
