// Package blocks stores a folder that nothing writes to as a tar archive: whole, or as the blocks
// that differ from an earlier state.
//
// A whole archive is an ordinary one. An increment has every folder, and for every file:
//
//	PATH@OFFSET  the bytes at that offset, once for each run of changed blocks
//	PATH@SIZE    an empty member, last, which sets the file's size
//
// A file that an increment does not name was deleted.
package blocks

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

const (
	blockSize = 16 << 10 // InnoDB's default page
	hashSize  = 16       // the first bytes of a SHA-256
	maxRun    = 256 * blockSize
)

// Hashes describes the state of a folder.
type Hashes struct {
	Files map[string][]byte `json:"files"` // by path: the hashes of the file's blocks, joined
}

// Pack writes the archive of a folder, and returns the folder's state. The archive is an increment unless base is nil.
func Pack(ctx context.Context, w io.Writer, folder string, base *Hashes) (*Hashes, error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, err
	}
	defer root.Close()

	p := packer{
		out:    tar.NewWriter(w),
		base:   base,
		now:    &Hashes{Files: map[string][]byte{}},
		buffer: make([]byte, maxRun),
	}

	err = fs.WalkDir(root.FS(), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || path == ".":
			return err
		case d.IsDir():
			return p.out.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: path + "/", Mode: 0o750})
		case !d.Type().IsRegular():
			return fmt.Errorf("%s: expected a file or a folder", path)
		}

		f, err := root.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()

		return p.file(ctx, path, f)
	})
	if err != nil {
		return nil, err
	}

	return p.now, p.out.Close()
}

type packer struct {
	out       *tar.Writer
	base, now *Hashes
	buffer    []byte
}

func (p *packer) header(name string, size int64) error {
	return p.out.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o640})
}

func (p *packer) file(ctx context.Context, path string, f *os.File) error {
	stat, err := f.Stat()
	if err == nil && p.base == nil {
		err = p.header(path, stat.Size())
	}

	for offset := int64(0); err == nil && offset < stat.Size(); offset += maxRun {
		chunk := p.buffer[:min(maxRun, stat.Size()-offset)]
		_, err = io.ReadFull(f, chunk)
		err = errors.Join(err, context.Cause(ctx))
		if err == nil {
			err = p.chunk(path, offset, chunk)
		}
	}

	if err != nil || p.base == nil {
		return err
	}

	return p.header(fmt.Sprint(path, "@", stat.Size()), 0)
}

// chunk hashes the next bytes of a file, and writes the blocks that the archive needs.
func (p *packer) chunk(path string, offset int64, data []byte) error {
	start := 0 // of the current run
	for at := 0; at < len(data); at += blockSize {
		end := min(at+blockSize, len(data))
		sum := sha256.Sum256(data[at:end])
		before := len(p.now.Files[path])

		p.now.Files[path] = append(p.now.Files[path], sum[:hashSize]...)
		if p.base == nil {
			continue
		}

		if old := p.base.Files[path]; before < len(old) && bytes.HasPrefix(old[before:], sum[:hashSize]) {
			if err := p.run(path, offset+int64(start), data[start:at]); err != nil {
				return err
			}
			start = end
		}
	}

	return p.run(path, offset+int64(start), data[start:])
}

func (p *packer) run(path string, offset int64, data []byte) error {
	if len(data) > 0 && p.base != nil {
		if err := p.header(fmt.Sprint(path, "@", offset), int64(len(data))); err != nil {
			return err
		}
	}

	_, err := p.out.Write(data)
	return err
}
