package store

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/pkg/sftp"
)

// window is how many bytes one read requests at once, so that we don't wait a round trip for each packet.
const window = 2 << 20

// distant is a remote file system behind SFTP, for the duration of one Store call. It needs only the basic requests of
// SFTP version 3.
type distant struct {
	ctx     context.Context //nolint:containedctx // that of the call
	session *session
}

// do runs requests, and repeats them on a new connection if the connection breaks. They must be safe to repeat.
func (d distant) do(requests func(*connection) error) error {
	return d.session.retrier.do(d.ctx, func() error { return d.session.call(d.ctx, requests) })
}

func (d distant) stat(name string) (info fs.FileInfo, err error) {
	err = d.do(func(c *connection) (err error) {
		info, err = c.Stat(name)
		return err
	})
	return info, err
}

func (d distant) readDir(name string) (entries []fs.FileInfo, err error) {
	err = d.do(func(c *connection) (err error) {
		entries, err = c.ReadDir(name)
		return err
	})
	return entries, err
}

func (d distant) remove(name string) error {
	return d.do(func(c *connection) error { return c.Remove(name) })
}

func (d distant) rmdir(name string) error {
	return d.do(func(c *connection) error { return c.RemoveDirectory(name) })
}

func (d distant) mkdir(name string) error {
	return d.do(func(c *connection) error {
		if err := c.Mkdir(name); err != nil {
			return err
		}
		return optional(c.Chmod(name, 0o700))
	})
}

// optional returns nil if err is the server's refusal, for a request that we can do without. It passes connection
// errors on.
func optional(err error) error {
	if isAnswer(err) {
		return nil
	}
	return err
}

func (d distant) open(name string) (io.ReadCloser, error) {
	return resume(d.ctx, &d.session.retrier, func(offset int64) (r io.ReadCloser, version string, err error) {
		err = d.session.call(d.ctx, func(c *connection) error {
			f, err := c.Open(name)
			if err != nil {
				return err
			}

			info, err := f.Stat()
			if isAnswer(err) {
				info, err = c.Stat(name)
			}
			if err != nil {
				f.Close()
				return err
			}

			file := &distantFile{c, f, offset}
			version = fmt.Sprint(info.Size(), info.ModTime().Unix())

			r = struct {
				io.Reader
				io.Closer
			}{bufio.NewReaderSize(file, int(min(info.Size()+1, window))), file}

			return nil
		})

		return r, version, err
	})
}

// A distantFile is a remote file that is open for reading over one SFTP connection.
type distantFile struct {
	connection *connection
	file       *sftp.File
	offset     int64
}

func (f *distantFile) Read(p []byte) (n int, err error) {
	err = f.connection.call(func(*connection) (err error) {
		n, err = f.file.ReadAt(p, f.offset)
		return err
	})

	f.offset += int64(n)
	if n > 0 && err == io.EOF { // the client takes a short answer for the end, but a server may send less than it has
		err = nil
	}

	return n, err
}

func (f *distantFile) Close() error {
	return f.connection.call(func(*connection) error { return f.file.Close() })
}

// replace renames a file over another. Without OpenSSH's extension, SFTP refuses that. So replace first renames the old
// file to its name plus ".replaced", where readers also look.
func (c *connection) replace(from, to string) error {
	if _, has := c.HasExtension("posix-rename@openssh.com"); has {
		if err := c.PosixRename(from, to); !isUnsupported(err) {
			return err
		}
	}

	err := c.Rename(from, to)
	for tries := 0; isAnswer(err) && tries < 5; tries++ { // another machine may be writing the same name
		if _, err := c.Stat(from); err != nil {
			return err
		}

		if err := optional(c.stepAside(to)); err != nil {
			return err
		}

		err = c.Rename(from, to)
	}

	if err != nil {
		return err
	}

	return optional(c.Remove(to + replaced))
}

func (c *connection) stepAside(name string) error {
	if info, err := c.Stat(name); err != nil || info.IsDir() {
		return err
	}

	err := c.Rename(name, name+replaced)
	if !isAnswer(err) || errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if err := c.Remove(name + replaced); err != nil { // an interrupted replace has left it
		return err
	}

	return c.Rename(name, name+replaced)
}
