package blocks

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Unpack unpacks an archive into a new folder. For an increment, base is the folder with the
// earlier state, on the same file system: Unpack moves the files out of it. For a whole archive,
// base is "".
func Unpack(r io.Reader, folder, base string) error {
	if err := os.Mkdir(folder, 0o700); err != nil {
		return err
	}

	in := tar.NewReader(r)
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		if err := unpackMember(folder, base, h, in); err != nil {
			return err
		}
	}
}

func unpackMember(folder, base string, h *tar.Header, data io.Reader) error {
	isFileOrFolder := h.Typeflag == tar.TypeReg || h.Typeflag == tar.TypeDir
	if !filepath.IsLocal(h.Name) || !isFileOrFolder {
		return fmt.Errorf("the archive has %q: expected a file or a folder in the data directory", h.Name)
	}

	switch {
	case h.Typeflag == tar.TypeDir:
		return os.MkdirAll(filepath.Join(folder, h.Name), 0o750)
	case base == "":
		return write(filepath.Join(folder, h.Name), 0, h.Size, data)
	default:
		return patch(folder, base, h, data)
	}
}

// patch applies a member of an increment, named PATH@OFFSET. It moves the file from base to folder, and writes the
// member's data at the offset.
func patch(folder, base string, h *tar.Header, data io.Reader) error {
	name, number, _ := strings.CutLast(h.Name, "@")
	offset, err := strconv.ParseUint(number, 10, 63)
	if err != nil || !filepath.IsLocal(name) {
		return fmt.Errorf("the archive has %q: expected PATH@OFFSET", h.Name)
	}

	path := filepath.Join(folder, name)

	// base lacks the file if the file is new, or if an earlier member has moved it.
	err = os.Rename(filepath.Join(base, name), path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return write(path, int64(offset), h.Size, data)
}

// write writes size bytes at an offset. If size is 0, it makes the file end there.
func write(path string, offset, size int64, data io.Reader) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}

	if size == 0 {
		err = f.Truncate(offset)
	} else {
		_, err = io.CopyN(io.NewOffsetWriter(f, offset), data, size)
	}

	return errors.Join(err, f.Close())
}
