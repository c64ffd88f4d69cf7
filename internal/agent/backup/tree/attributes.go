package tree

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/sys/unix"
)

// aclNames are the attributes in which Linux keeps ACLs, with users and groups as numbers.
var aclNames = []string{"system.posix_acl_access", "system.posix_acl_default"}

// noted reports whether a Manifest records the extended attribute with this name. It skips SELinux labels, which the
// machine's policy sets, and names with % or =, which tar escapes.
func noted(name string) bool {
	return name != "security.selinux" && utf8.ValidString(name) && !strings.ContainsAny(name, "%=")
}

// SetAttributes sets the manifest's ACLs on the files at or below top that were unpacked into root, and removes
// the ACLs and user attributes that the manifest lacks. tar can't set the ACLs: with --acls it looks users up by
// name, and without it files inherit their folder's default ACL.
func (m Manifest) SetAttributes(ctx context.Context, root, top string) error {
	buffer := make([]byte, 64<<10) // XATTR_LIST_MAX
	err := filepath.WalkDir(filepath.Join(root, top), func(at string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		item, known := m[at[len(root):]]
		if known && d.Type() != fs.ModeSymlink {
			if err := item.setAttributes(at, buffer); err != nil {
				return fmt.Errorf("set the ACL and attributes of %q: %w; unpack on a file system that has them",
					item.Path, err)
			}
		}

		return ctx.Err()
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil // Compare will name the missing files.
	}

	return err
}

// setAttributes removes from a file the ACLs and user attributes that the item lacks, and sets the item's ACLs.
func (item Item) setAttributes(at string, buffer []byte) error {
	n, err := unix.Llistxattr(at, buffer)
	if errors.Is(err, unix.ENOTSUP) {
		n = 0
	} else if err != nil {
		return err
	}

	for name := range strings.SplitSeq(string(buffer[:n]), "\x00") {
		_, wanted := item.Xattrs[name]
		isACL := slices.Contains(aclNames, name)
		isUserAttribute := strings.HasPrefix(name, "user.") && noted(name)
		if !wanted && (isACL || isUserAttribute) {
			if err := unix.Lremovexattr(at, name); err != nil {
				return err
			}
		}
	}

	for _, name := range aclNames {
		if value, wanted := item.Xattrs[name]; wanted {
			if err := unix.Lsetxattr(at, name, value, 0); err != nil {
				return err
			}
		}
	}

	return nil
}
