package script

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// scriptUser is the default user for scripts, if that account exists.
const scriptUser = "keepalived_script"

// DefaultUser returns the user that runs scripts if none is configured: keepalived_script if it
// exists, and otherwise root.
func DefaultUser() string {
	if _, err := user.Lookup(scriptUser); err == nil {
		return scriptUser
	}
	return "root"
}

// IDs resolves a user and a group, each a name or a number, to their IDs. An empty user means DefaultUser, and an empty
// group the user's primary group.
func IDs(name, group string) (uid, gid uint32, err error) {
	_, uid, gid, err = lookup(name, group)
	return uid, gid, err
}

func lookup(name, group string) (u *user.User, uid, gid uint32, err error) {
	if name == "" {
		name = DefaultUser()
	}

	if u, err = user.Lookup(name); err != nil {
		if u, err = user.LookupId(name); err != nil {
			return nil, 0, 0, fmt.Errorf("user %s does not exist", name)
		}
	}

	id := u.Gid
	if group != "" {
		g, err := user.LookupGroup(group)
		if err != nil {
			if g, err = user.LookupGroupId(group); err != nil {
				return nil, 0, 0, fmt.Errorf("group %s does not exist", group)
			}
		}

		id = g.Gid
	}

	n, err := strconv.ParseUint(u.Uid, 10, 32)
	if err != nil {
		return nil, 0, 0, err
	}

	m, err := strconv.ParseUint(id, 10, 32)
	return u, uint32(n), uint32(m), err
}

// credentials returns the credentials for running as a user and group, or nil if this process already has them. Only
// root can become the default user, so another process stays what it is.
func credentials(name, group string) (*syscall.Credential, error) {
	if name == "" && group == "" && os.Geteuid() != 0 {
		return nil, nil
	}

	u, uid, gid, err := lookup(name, group)
	if err != nil {
		return nil, err
	}
	if int(uid) == os.Geteuid() && int(gid) == os.Getegid() {
		return nil, nil
	}

	c := &syscall.Credential{Uid: uid, Gid: gid}
	ids, err := u.GroupIds()
	if err != nil {
		return nil, err
	}

	for _, id := range ids {
		if n, err := strconv.ParseUint(id, 10, 32); err == nil {
			c.Groups = append(c.Groups, uint32(n))
		}
	}

	return c, nil
}

// ErrInsecure is the error that Secure wraps when it refuses a program.
var ErrInsecure = errors.New("users other than root could change it")

// Secure returns an error if root would run a program that other users can replace. It checks the
// file and every directory above it, both before and after following symlinks. Programs run as any
// other user are not checked.
func Secure(path, asUser string) error {
	uid, _, err := IDs(asUser, "")
	if err != nil || uid != 0 {
		return err
	}

	if !strings.Contains(path, "/") {
		if path, err = exec.LookPath(path); err != nil {
			return err
		}
	}

	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}

	for _, start := range []string{path, real} {
		for at := filepath.Clean(start); ; at = filepath.Dir(at) {
			if err := secureAt(at); err != nil {
				return err
			}
			if at == "/" || at == "." {
				break
			}
		}
	}

	return nil
}

func secureAt(path string) error {
	var s unix.Stat_t
	if err := unix.Lstat(path, &s); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	if s.Mode&unix.S_IFMT == unix.S_IFLNK {
		return nil // a symlink's directory decides who can change it
	}

	sticky := s.Mode&unix.S_IFMT == unix.S_IFDIR && s.Mode&unix.S_ISVTX != 0
	othersMayWrite := s.Mode&unix.S_IWOTH != 0 && !sticky
	nonRootGroupMayWrite := s.Mode&unix.S_IWGRP != 0 && s.Gid != 0
	if s.Uid != 0 || othersMayWrite || nonRootGroupMayWrite {
		return fmt.Errorf("%s: %w", path, ErrInsecure)
	}

	return nil
}
