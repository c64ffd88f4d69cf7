package script

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// maxHead is how many bytes of a script Linux reads to find its interpreter.
const maxHead = 256

// Check returns an error that says why a program is unlikely to run: it is missing or not executable, it was saved with
// Windows line ends or a byte-order mark, or its interpreter is missing. A name without a slash is looked up in PATH.
func Check(program string) error {
	path, err := exec.LookPath(program)
	switch {
	case errors.Is(err, syscall.EISDIR):
		return fmt.Errorf("%s is a folder", program)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s is not executable: check its mode", program)
	case err != nil:
		return fmt.Errorf("%s does not exist", program)
	}

	return flaw(path)
}

// flaw returns an error if the start of the script at path keeps the kernel from running its
// interpreter. The kernel's own errors mislead: for a CR after the interpreter's name, it reports
// that the script does not exist.
func flaw(path string) error {
	head := readHead(path)
	if _, form := charset.Decode(head); form != "" {
		return fmt.Errorf("%s is %s: save it as plain UTF-8", path, form)
	}

	line, _, _ := strings.Cut(head, "\n")
	line, isScript := strings.CutPrefix(line, "#!")
	if !isScript {
		return nil
	}
	if strings.Contains(line, "\r") {
		return fmt.Errorf("%s has CRLF or CR line ends: save it with LF", path)
	}

	if words := strings.Fields(line); len(words) > 0 && strings.HasPrefix(words[0], "/") {
		if _, err := os.Stat(words[0]); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s needs the interpreter %q, which does not exist", path, words[0])
		}
	}

	return nil
}

// readHead returns the first bytes of a regular file, or "" if it can't be read.
func readHead(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}

	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()

	head := make([]byte, maxHead)
	n, _ := file.Read(head)
	return string(head[:n])
}
