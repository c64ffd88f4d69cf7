package store

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"os"

	"github.com/pkg/sftp"
	"golang.org/x/sys/unix"
)

// chunkSize is how much of an upload stays in memory until the server has confirmed it.
const chunkSize = 4 * window

var errLostData = errors.New("the server lost a part of the file while the connection was down: try again")

// An upload writes one file, over as many connections as that takes.
type upload struct {
	distant
	name string

	connection *connection // that has file open
	file       *sftp.File

	size int64        // that the server has confirmed
	hash maphash.Hash // of those bytes
	// Earlier connections wrote the first doubtful bytes. The server may have crashed before they reached its disk.
	doubtful    int64
	doubtfulSum uint64
}

func (d distant) put(aside, name string, r io.Reader) error {
	u := &upload{distant: d, name: aside}
	err := u.copy(r)
	if err == nil {
		err = u.do(u.finish)
	}
	if err != nil {
		return u.abandon(err)
	}

	if err := u.verify(aside, u.doubtful, u.doubtfulSum); err != nil {
		return err
	}

	attempts := 0
	err = u.do(func(c *connection) error {
		attempts++
		return c.replace(aside, name)
	})
	if attempts > 1 && errors.Is(err, fs.ErrNotExist) { // the rename may have worked, and only its answer was lost
		return u.verify(name, u.size, u.hash.Sum64())
	}

	return err
}

// copy uploads r. It reads the next chunk while it sends the previous one.
func (u *upload) copy(r io.Reader) error {
	var buffers [2]bytes.Buffer
	sent := make(chan error, 1)
	sent <- nil

	for i := 0; ; i++ {
		chunk := &buffers[i%2]
		chunk.Reset()

		n, err := chunk.ReadFrom(io.LimitReader(r, chunkSize))
		if err = cmp.Or(<-sent, err); err != nil {
			return err
		}

		if n < chunkSize {
			return u.send(chunk.Bytes())
		}

		go func() { sent <- u.send(chunk.Bytes()) }()
	}
}

func (u *upload) send(chunk []byte) error {
	done := 0
	for done < len(chunk) {
		err := u.do(func(c *connection) error {
			if err := u.attach(c); err != nil {
				return err
			}

			// A stalled server that wakes up later writes the same bytes to the same places.
			n, err := u.file.WriteAt(chunk[done:], u.size)
			_, _ = u.hash.Write(chunk[done : done+n]) // never fails
			done += n
			u.size += int64(n)
			if n > 0 && err != nil && !isAnswer(err) { // progress: the next attempt gets the full time again
				c.hangUp()
				return nil
			}

			return err
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// attach opens the file on a connection, unless it is open there.
func (u *upload) attach(c *connection) error {
	if c == u.connection {
		return nil
	}

	f, err := c.OpenFile(u.name, os.O_WRONLY|os.O_CREATE)
	if err != nil {
		return err
	}

	u.connection = c
	u.file = f
	u.doubtful = u.size
	u.doubtfulSum = u.hash.Sum64()

	if u.size == 0 {
		return optional(f.Chmod(0o600))
	}

	info, err := c.Stat(u.name)
	if err == nil && info.Size() < u.size {
		return errLostData
	}

	return err
}

// finish flushes the file, if the server can, and closes it.
func (u *upload) finish(c *connection) error {
	if err := u.attach(c); err != nil {
		return err
	}

	c.flushing.Add(1) // some servers store the file only when it is closed
	defer c.flushing.Add(-1)

	if _, has := c.HasExtension("fsync@openssh.com"); has {
		if err := u.file.Sync(); err != nil && !isUnsupported(err) {
			return err
		}
	}

	u.connection = nil
	return u.file.Close()
}

// abandon closes the file after a failed upload and returns cause, made more specific where possible. SFTP has no code
// for a full disk: it says "Failure".
func (u *upload) abandon(cause error) error {
	if status, is := errors.AsType[*sftp.StatusError](cause); is && status.FxCode() == sftp.ErrSSHFxFailure {
		var room *sftp.StatVFS
		err := u.do(func(c *connection) (err error) {
			room, err = c.StatVFS(u.name)
			return err
		})
		if err == nil && room.Bavail*room.Frsize < window {
			cause = unix.ENOSPC
		} else {
			cause = fmt.Errorf("%w: check the server's free space and your quota", cause)
		}
	}

	if u.connection != nil {
		_ = u.connection.call(func(*connection) error { return u.file.Close() })
	}

	return cause
}

// verify reads the beginning of a file back, and compares it with what was sent.
func (u *upload) verify(name string, size int64, sum uint64) error {
	if size == 0 && name == u.name {
		return nil
	}

	r, err := u.open(name)
	if err != nil {
		return err
	}
	defer r.Close()

	var stored maphash.Hash
	stored.SetSeed(u.hash.Seed())

	if _, err := io.Copy(&stored, io.LimitReader(r, size)); err != nil {
		return err
	}

	if stored.Sum64() != sum {
		return errLostData
	}

	return nil
}
