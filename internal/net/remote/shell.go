package remote

import (
	"bytes"
	"fmt"
	"io"
	"strings"
)

// maxShellOutput is how many bytes a login shell may print before the command's own output.
const maxShellOutput = 64 << 10

// A ShellOutputError means that a session printed text, and then ended or kept printing, without the expected output.
type ShellOutputError struct {
	Text string
	Err  error // of the last read; nil if the text was too long
}

func (e *ShellOutputError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("the login shell there prints more than %d KiB: silence its startup files, such as ~/.bashrc",
			maxShellOutput>>10)
	}
	return fmt.Sprintf("the login shell there printed %.100q and ended: check that user's shell and its startup files",
		strings.Join(strings.Fields(e.Text), " "))
}

// SkipShellOutput returns a reader of a remote command's output without what the login shell printed before it. sshd
// runs every command through that shell, and bash then reads ~/.bashrc. The function start returns the index at which
// the command's output begins, or -1 if it has not begun. If it never does, Read returns a *ShellOutputError, or the
// error of r if nothing was printed.
func SkipShellOutput(r io.Reader, start func([]byte) int) io.Reader {
	return &shellSkipper{r: r, start: start}
}

type shellSkipper struct {
	r     io.Reader
	start func([]byte) int // nil after the search
	err   error            // of the search
}

func (s *shellSkipper) Read(p []byte) (int, error) {
	if s.start != nil {
		s.err = s.skip()
		s.start = nil
	}

	if s.err != nil {
		return 0, s.err
	}

	return s.r.Read(p)
}

func (s *shellSkipper) skip() error {
	var seen []byte
	for buffer := make([]byte, 4096); len(seen) <= maxShellOutput; {
		n, err := s.r.Read(buffer)
		seen = append(seen, buffer[:n]...)
		switch i := s.start(seen); {
		case i >= 0:
			s.r = io.MultiReader(bytes.NewReader(seen[i:]), s.r)
			return nil
		case err != nil && len(seen) == 0:
			return err
		case err != nil:
			return &ShellOutputError{string(seen), err}
		}
	}

	return &ShellOutputError{Text: string(seen)}
}
