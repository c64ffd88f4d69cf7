package script

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/text/charset"
)

const (
	// maxOutput is how many bytes of a program's output are kept.
	maxOutput = 4096
	// outputDelay is how long we wait for the end of the output after a program has exited.
	outputDelay = 100 * time.Millisecond
)

// An output is the pipe that a program writes its stdout and stderr to.
type output struct {
	reader, writer *os.File
	head           []byte
	done           chan error // the result of reading; head is complete then
}

func newOutput() (*output, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}

	_ = w.Chmod(0o666) // or a script of another user can't open /dev/stderr

	o := &output{reader: r, writer: w, done: make(chan error, 1)}
	go func() {
		var err error
		o.head, err = io.ReadAll(io.LimitReader(r, maxOutput))
		if err == nil {
			_, err = io.Copy(io.Discard, r)
		}
		o.done <- err
	}()

	return o, nil
}

// finish returns the start of the output as a single line, without control characters. Call it
// after the program has exited.
func (o *output) finish() string {
	o.writer.Close()
	_ = o.reader.SetReadDeadline(time.Now().Add(outputDelay)) // pipes support deadlines

	if err := <-o.done; errors.Is(err, os.ErrDeadlineExceeded) {
		o.readPending()
		go discard(o.reader)
	} else {
		o.reader.Close()
	}

	text := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, charset.Readable(string(o.head)))

	return strings.Join(strings.Fields(text), " ")
}

// readPending appends what is in the pipe to the captured output, without waiting. finish needs it because, on a busy
// machine, the pipe's read deadline can pass before the reading goroutine has run at all.
func (o *output) readPending() {
	raw, err := o.reader.SyscallConn()
	if err != nil {
		return
	}

	rest := make([]byte, maxOutput-len(o.head))
	_ = raw.Control(func(fd uintptr) { // fails only if the pipe is closed
		if n, err := syscall.Read(int(fd), rest); err == nil { // os.Pipe made it nonblocking
			o.head = append(o.head, rest[:n]...)
		}
	})
}

// discard reads the output of a program's background jobs until they end. Without a reader they
// would die of SIGPIPE. They may outlive this process, so the reader is a process of its own where
// possible.
func discard(pipe *os.File) {
	defer pipe.Close()

	_ = pipe.SetReadDeadline(time.Time{})
	cat := exec.Command("/bin/cat")
	cat.Stdin = pipe
	cat.Dir = "/"
	cat.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}

	if cat.Run() != nil {
		_, _ = io.Copy(io.Discard, pipe)
	}
}
