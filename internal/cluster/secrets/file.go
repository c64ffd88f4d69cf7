package secrets

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/input"
)

// MaxSize is the limit for a secret, in bytes.
const MaxSize = 64 << 10

// plain returns a secret without what editors add to a text. ssh refuses a key with CRLF, for example.
func (k kind) plain(text string) string {
	if k.binary {
		return text
	}
	return string(input.PlainKeys(input.Text(text)))
}

func (k kind) validate(text string) error {
	if len(text) > MaxSize {
		return fmt.Errorf("it has more than %d bytes", MaxSize)
	}
	return k.check(text)
}

// readFile returns a secret's file, and whether there is one.
func readFile(path string) (text string, found bool, err error) {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}

	switch info, err := os.Stat(path); {
	case err != nil:
		return "", true, err
	case !info.Mode().IsRegular() || info.Size() > MaxSize:
		return "", true, fmt.Errorf("%s: expected a file of at most %d bytes", path, MaxSize)
	case info.Mode().Perm()&0o022 != 0:
		return "", true, fmt.Errorf("other users can change %s: check it, and run chmod 600 on it", path)
	}

	data, err := os.ReadFile(path)
	return string(data), true, err
}

// create writes a file that only root and the kind's group can read.
func (k kind) create(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}

	if err := atomicfile.Write(path, content, 0o600); err != nil || k.group == "" {
		return err
	}

	group, missing := user.LookupGroup(k.group)
	if missing != nil || os.Geteuid() != 0 {
		return nil
	}

	id, err := strconv.Atoi(group.Gid)
	if err == nil {
		err = os.Chown(path, -1, id)
	}
	if err != nil {
		return err
	}

	return os.Chmod(path, 0o640)
}
