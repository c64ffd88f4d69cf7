package member

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/input"
)

// storeAccount is the account that takes the backups, by deploy and by the guide.
const storeAccount = "backups"

// authorizeBackups lets the new key for backups in, if this machine stores them. With retire, it
// shuts the old key out, and ends the account's SSH connections. Agents reconnect and resume.
func authorizeBackups(s *remote.Succession, retire bool) error {
	account, missing := user.Lookup(storeAccount)
	if missing != nil {
		return nil
	}

	changed, err := changeKeys(filepath.Join(account.HomeDir, ".ssh", "authorized_keys"), s, retire)
	if changed && retire && account.Uid != "0" {
		for _, pid := range sshSessions("/proc", account.Uid) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended
		}
	}

	return err
}

// changeKeys applies s to an authorized_keys, and reports whether that has changed it.
func changeKeys(path string, s *remote.Succession, retire bool) (bool, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0) // the account may own the folder
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ELOOP) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	defer f.Close()

	old, err := io.ReadAll(io.LimitReader(f, input.MaxPEM))
	if err != nil || len(old) == input.MaxPEM { // the database servers then say what to change by hand
		return false, err
	}

	text, err := s.Apply(string(old), retire)
	if err != nil || text == string(old) {
		return false, err
	}

	if err := atomicfile.WriteLike(path, []byte(text), path); err != nil {
		return false, fmt.Errorf("write %s: %w", path, err)
	}

	return true, nil
}

// sshSessions returns the processes of sshd that run as a user.
func sshSessions(proc, uid string) (pids []int) {
	entries, _ := os.ReadDir(proc) // sshd needs it too
	for _, e := range entries {
		status, _ := os.ReadFile(filepath.Join(proc, e.Name(), "status")) // it may have ended
		pid, err := strconv.Atoi(e.Name())
		if err == nil &&
			strings.HasPrefix(string(status), "Name:\tsshd") &&
			strings.Contains(string(status), "\nUid:\t"+uid+"\t") {
			pids = append(pids, pid)
		}
	}

	return pids
}
