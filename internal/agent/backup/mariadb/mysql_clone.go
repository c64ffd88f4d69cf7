package mariadb

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// clone has the server copy its InnoDB data, and moves the copy to the new folder to. The server
// can't write to our private folders, so it gets one of its own for that time.
func (j Job) clone(ctx context.Context, c *Conn, to string) error {
	// The server goes on with the clone of a killed backup, and holds the lock until then.
	r, err := c.row(ctx, `SELECT GET_LOCK('drover_clone', 600) got, @@secure_file_priv folder,
		(SELECT plugin_status FROM information_schema.plugins WHERE plugin_name='clone') plugin`)
	switch {
	case err != nil:
		return err
	case r["plugin"] != "ACTIVE":
		return errors.New("MySQL needs its clone plugin: run INSTALL PLUGIN clone SONAME 'mysql_clone.so'")
	case r["got"] != "1":
		return errors.New("another backup is cloning this MySQL: wait until it ends")
	}

	parent := j.CloneFolder
	if parent == "" {
		parent = r["folder"]
		if !filepath.IsAbs(parent) || within(parent, j.Data) {
			parent = filepath.Dir(j.Data)
		}
	}

	sum := sha256.Sum256([]byte(j.Data))
	holder := filepath.Join(parent, fmt.Sprintf("drover-clone-%x", sum[:4]))
	defer func() { _ = os.RemoveAll(holder) }() // the next backup tries again

	if err := lend(holder, j.Data); err != nil {
		return fmt.Errorf("%w: name a folder that MySQL may write to as clone_folder", err)
	}

	copied := filepath.Join(holder, rand.Text()) // an account with the privilege FILE can't guess the path
	if err := c.exec(ctx, "CLONE LOCAL DATA DIRECTORY="+sqlconn.QuoteString(copied)); sqlconn.IsServerError(err) {
		return fmt.Errorf("clone into %s (see clone_folder): %w", parent, err)
	} else if err != nil {
		return err
	}

	err = os.Rename(copied, to)
	if errors.Is(err, unix.EXDEV) {
		err = os.CopyFS(to, os.DirFS(copied))
	}
	if err != nil {
		return err
	}

	return errors.Join(checkNoLinks(to), os.RemoveAll(holder), c.exec(ctx, "DO RELEASE_LOCK('drover_clone')"))
}

func within(path, folder string) bool {
	relative, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(relative)
}

// lend makes an empty folder that belongs to the owner of a data directory's files.
func lend(folder, data string) error {
	var stat unix.Stat_t
	if err := unix.Stat(filepath.Join(data, "mysql.ibd"), &stat); err != nil {
		return fmt.Errorf("find the owner of %s: %w", data, err)
	}

	if err := errors.Join(os.RemoveAll(folder), os.Mkdir(folder, 0o700)); err != nil {
		return err
	}

	return os.Lchown(folder, int(stat.Uid), -1)
}

// checkNoLinks fails on a symbolic link in a folder that another user has filled.
func checkNoLinks(folder string) error {
	return filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !d.Type().IsRegular() {
			return fmt.Errorf("%s: expected a file or a folder", path)
		}
		return err
	})
}

// copyUncloned copies the files of the site's MyISAM, CSV, ARCHIVE and MERGE tables, which a clone leaves out.
func copyUncloned(data, to string) error {
	for _, extension := range []string{"MYD", "MYI", "CSV", "CSM", "ARZ", "MRG"} {
		names, err := fs.Glob(os.DirFS(data), "*/*."+extension)
		if err != nil {
			return err
		}

		for _, name := range names {
			if filepath.Dir(name) == "mysql" { // the general log and the slow log
				continue
			}

			if err := os.MkdirAll(filepath.Join(to, filepath.Dir(name)), 0o700); err != nil {
				return err
			}

			if err := copyFile(filepath.Join(data, name), filepath.Join(to, name), false); err != nil {
				return err
			}
		}
	}

	return nil
}

// putUncloned moves the files that copyUncloned has copied into a data directory, over the empty tables there.
func putUncloned(from, data string) error {
	names, err := fs.Glob(os.DirFS(from), "*/*")
	for _, name := range names {
		err = errors.Join(err, os.MkdirAll(filepath.Join(data, filepath.Dir(name)), 0o700), os.Rename(filepath.Join(from, name), filepath.Join(data, name)))
	}
	return err
}
