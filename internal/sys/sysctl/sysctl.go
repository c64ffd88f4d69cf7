// Package sysctl reads and writes kernel settings. Those below net are the ones of the calling
// thread's network namespace.
//
// A name is a path below /proc/sys, such as net/ipv4/conf/eth0.10/rp_filter, because an interface's
// name may have dots. The error for a setting that does not exist matches fs.ErrNotExist.
package sysctl

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

const root = "/proc/sys"

// Get returns a setting's value, without the line break.
func Get(name string) (string, error) {
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		return "", fmt.Errorf("read sysctl: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// Set changes a setting.
func Set(name, value string) error {
	if err := os.WriteFile(filepath.Join(root, name), []byte(value), 0o644); err != nil {
		return fmt.Errorf("set sysctl %s to %s: %w", name, value, err)
	}
	return nil
}

// ReadOnly reports whether a setting is on a read-only mount, as in most containers.
func ReadOnly(name string) bool {
	return errors.Is(unix.Access(filepath.Join(root, name), unix.W_OK), unix.EROFS)
}

// BootID returns an ID that changes each time the machine starts, or "" if /proc is not mounted.
func BootID() string {
	id, _ := Get("kernel/random/boot_id")
	return id
}
