package recipe

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// upload returns a folder of the administrator's machine as a task's input, for tar -xz.
func upload(folder Folder) *plan.Source {
	tar := []string{"tar", "-C", folder.Path, "--exclude=.git"}
	for _, pattern := range folder.Exclude {
		if strings.HasPrefix(pattern, "/") {
			pattern = "." + pattern
		}
		tar = append(tar, "--exclude="+pattern)
	}

	return &plan.Source{
		Machine: plan.Local,
		Script:  shell.Quote(tar...) + " -cz .",
		Open:    func() (io.ReadCloser, error) { return archive(folder) },
	}
}

// archive returns a folder as a tar stream. It is compressed,
// because tar would accept a plain stream that breaks off between two files.
func archive(folder Folder) (io.ReadCloser, error) {
	if _, err := os.ReadDir(folder.Path); err != nil {
		return nil, err
	}

	reader, writer := io.Pipe()
	go func() {
		compressed, _ := gzip.NewWriterLevel(writer, gzip.BestSpeed)
		out := tar.NewWriter(compressed)
		err := folder.Walk(func(name string, _ fs.DirEntry) error {
			return addFile(out, filepath.Join(folder.Path, name), name)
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
