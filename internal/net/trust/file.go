package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

// Folder is the default directory of the key files.
const Folder = "/etc/drover"

// largestFile is the maximum size of a key file, in bytes.
const largestFile = 4096

// FileName is the usual name of the role's key file.
func (r Role) FileName() string { return string(r) + ".key" }

// ReadKey reads the key of a role from a file that only its owner can open. The proxies' key may be readable for a
// group, as they don't run as root. The error may wrap fs.ErrNotExist.
func ReadKey(path string, role Role) (*Key, error) {
	info, err := privsep.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && role == Proxy:
		return nil, fmt.Errorf("%s: %w: run %s on one node, and copy the file here", path, fs.ErrNotExist, role.maker())
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: %w: run drover machines key on one director, and copy its %s here",
			path, fs.ErrNotExist, role.FileName())
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > largestFile:
		return nil, fmt.Errorf("%s: expected a key made by %s", path, role.maker())
	case role == Proxy && info.Mode().Perm()&0o037 != 0:
		return nil, fmt.Errorf("%s is open to other users: run chmod 640 on it", path)
	case role != Proxy && info.Mode().Perm()&0o077 != 0:
		return nil, fmt.Errorf("%s is open to other users: run chmod 600 on it", path)
	}

	text, err := input.ReadText(path, largestFile)
	if err != nil {
		return nil, err
	}

	k, err := ParseKey(text, role)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, input.Explain(err, text))
	}

	return k, nil
}

// MakeKeys writes director.key and agent.key into a folder that lacks them, and reports whether it has generated a new
// directors' key. It never replaces a file.
func MakeKeys(folder string) (fresh bool, err error) {
	directorFile := filepath.Join(folder, Director.FileName())
	agentFile := filepath.Join(folder, Agent.FileName())

	key, err := ReadKey(directorFile, Director)
	fresh = errors.Is(err, fs.ErrNotExist)
	if fresh {
		key = NewKey()
	} else if err != nil {
		return false, err
	}

	switch old, err := ReadKey(agentFile, Agent); {
	case err == nil && !old.private.Equal(key.ForAgents().private):
		return false, fmt.Errorf("%s belongs to a %s that is not here: copy that from a director, or delete this file",
			agentFile, Director.FileName())
	case !errors.Is(err, fs.ErrNotExist):
		return false, err
	}

	if err := os.MkdirAll(folder, 0o755); err != nil {
		return false, err
	}

	if fresh {
		if err := key.write(directorFile); err != nil {
			return false, err
		}
	}

	return fresh, key.ForAgents().write(agentFile)
}

func (k *Key) write(path string) error {
	return atomicfile.Update(path, []byte(k.Text()))
}
