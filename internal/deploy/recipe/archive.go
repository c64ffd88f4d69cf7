package recipe

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/deploy/plan"
)

// upload returns a folder of the administrator's machine as a task's input, for tar -xz.
func upload(folder string) *plan.Source {
	return &plan.Source{
		Machine: plan.Local,
		Script:  "tar -C " + quote(folder) + " --exclude=.git -cz .",
		Open:    func() (io.ReadCloser, error) { return archive(folder) },
	}
}

// archive returns a folder's files, folders and symbolic links as a tar stream, without git's own folder. It is
// compressed, because tar would accept a plain stream that breaks off between two files.
func archive(folder string) (io.ReadCloser, error) {
	if _, err := os.ReadDir(folder); err != nil {
		return nil, err
	}

	reader, writer := io.Pipe()
	go func() {
		compressed, _ := gzip.NewWriterLevel(writer, gzip.BestSpeed)
		out := tar.NewWriter(compressed)
		err := filepath.WalkDir(folder+"/", func(path string, entry fs.DirEntry, err error) error {
			name, _ := filepath.Rel(folder, path) // unlike an fs.FS, this takes names that are not UTF-8
			switch {
			case err != nil || name == ".":
				return err
			case entry.Name() == ".git" && entry.IsDir():
				return fs.SkipDir
			case entry.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0:
				return nil
			}

			return addFile(out, path, name)
		})
		if err == nil {
			err = errors.Join(out.Close(), compressed.Close())
		}

		writer.CloseWithError(err)
	}()

	return reader, nil
}

func addFile(out *tar.Writer, path, name string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}

	var target string
	if info.Mode()&fs.ModeSymlink != 0 {
		if target, err = os.Readlink(path); err != nil {
			return err
		}
	}

	header, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}

	header.Name = name
	header.Format = tar.FormatGNU

	if err := out.WriteHeader(header); err != nil || !info.Mode().IsRegular() {
		return err
	}

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	_, err = io.Copy(out, file)
	return err
}
