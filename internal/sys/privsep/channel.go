package privsep

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

const largestBody = 128 << 20 // bytes

var errTooLarge = errors.New("the message is larger than 128 MiB")

// A message is a call or its reply. A call without a method cancels the earlier one of that ID.
type message struct {
	ID     uint64
	Method string
	Body   []byte
	Err    *remoteError
	Files  int // how many follow, each on one byte of the stream
}

// A remoteError is an error of the other process. It keeps the text and the error number.
type remoteError struct {
	Text   string
	Number syscall.Errno
}

func errorOf(err error) *remoteError {
	if err == nil {
		return nil
	}
	number, _ := errors.AsType[syscall.Errno](err)
	return &remoteError{err.Error(), number}
}

func (e *remoteError) Error() string { return e.Text }
func (e *remoteError) Unwrap() error { return e.Number }

// A channel is one end of a socket pair. Any goroutine may send, and one receives.
type channel struct {
	*net.UnixConn
	sending sync.Mutex
}

// newChannel takes over a socket.
func newChannel(socket *os.File) (*channel, error) {
	defer socket.Close()
	conn, err := net.FileConn(socket)
	if u, ok := conn.(*net.UnixConn); ok {
		return &channel{UnixConn: u}, nil
	}
	return nil, errors.Join(errors.New("expected a socket to the process that has started this one"), err)
}

// send closes the channel if it fails, so that the receivers at both ends notice.
func (c *channel) send(m message, files []*os.File) {
	m.Files = len(files)
	data, _ := encode(&m) // a message has only plain values

	c.sending.Lock()
	defer c.sending.Unlock()

	_, err := (&net.Buffers{binary.BigEndian.AppendUint32(nil, uint32(len(data))), data}).WriteTo(c.UnixConn)
	for i := 0; err == nil && i < len(files); i++ {
		if c.sendFile(files[i]) != nil {
			_, err = c.Write([]byte{0}) // only this call fails
		}
	}
	if err != nil {
		c.Close()
	}
}

func (c *channel) sendFile(f *os.File) error {
	raw, err := f.SyscallConn() // Fd would make it blocking
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) { _, _, err = c.WriteMsgUnix([]byte{0}, unix.UnixRights(int(fd)), nil) })
	return errors.Join(closed, err)
}

// receive returns the next message and its descriptors. If one is missing, it returns none, and
// sets the message's error.
func (c *channel) receive(maxFiles int) (m message, fds []int, err error) {
	var size uint32
	if err := binary.Read(c, binary.BigEndian, &size); err != nil {
		return m, nil, err
	} else if size > 2*largestBody {
		return m, nil, errTooLarge
	}

	data := make([]byte, size)
	_, err = io.ReadFull(c, data)
	if err == nil {
		err = decode(data, &m)
	}

	if m.Files > maxFiles {
		return m, nil, unix.EMFILE
	}

	for i := 0; err == nil && i < m.Files; i++ {
		var n int
		control := make([]byte, unix.CmsgSpace(4))
		_, n, _, _, err = c.ReadMsgUnix(data[:1], control)
		if parts, _ := unix.ParseSocketControlMessage(control[:n]); len(parts) > 0 {
			more, _ := unix.ParseUnixRights(&parts[0])
			fds = append(fds, more...)
		}
	}

	if err != nil || len(fds) != m.Files {
		closeAll(filesOf(fds, ""))
		fds = nil
		m.Err = errorOf(unix.EMFILE)
	}

	return m, fds, err
}

func filesOf(fds []int, name string) (files []*os.File) {
	for _, fd := range fds {
		files = append(files, os.NewFile(uintptr(fd), name))
	}
	return files
}

func closeAll(files []*os.File) {
	for _, f := range files {
		f.Close()
	}
}
