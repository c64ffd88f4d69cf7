package control

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// Access holds the grants of a control socket. It lists their users and groups in the socket's POSIX ACL, so that they
// can connect and the kernel keeps other users out.
type Access struct {
	Socket string

	mu     sync.Mutex // protects grants
	grants []Grant
}

// Grants returns the current grants. It can be used as Gate.Grants.
func (a *Access) Grants() []Grant {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.grants
}

// Set replaces the roles granted to users and groups, and updates the socket's ACL. If writing the
// ACL fails, Set returns the error, but Access.Grants still returns the new grants.
func (a *Access) Set(grants []Grant) error {
	a.mu.Lock()
	defer a.mu.Unlock()

	if slices.Equal(a.grants, grants) {
		return nil
	}

	a.grants = grants
	if err := unix.Setxattr(a.Socket, "system.posix_acl_access", acl(grants), 0); err != nil {
		return fmt.Errorf("set the ACL of %s: %w", a.Socket, err)
	}

	return nil
}

// From linux/posix_acl.h and linux/posix_acl_xattr.h. Entries are sorted by these tags.
const (
	aclOwner uint16 = 1 << iota
	aclUser
	aclOwningGroup
	aclGroup
	aclMask
	aclOthers

	aclVersion   = 2
	aclNoID      = math.MaxUint32
	aclReadWrite = 6
)

// acl returns the control socket's POSIX ACL, encoded as an extended attribute: mode 0660, plus
// read and write access for each user and group that has been granted a role.
func acl(grants []Grant) []byte {
	ids := map[uint16][]uint32{aclOwner: {aclNoID}, aclOwningGroup: {aclNoID}, aclMask: {aclNoID}, aclOthers: {aclNoID}}
	for _, g := range grants {
		tag := aclUser
		if g.Group {
			tag = aclGroup
		}
		ids[tag] = append(ids[tag], g.ID)
	}

	out := binary.LittleEndian.AppendUint32(nil, aclVersion)
	for tag := aclOwner; tag <= aclOthers; tag <<= 1 {
		rights := uint16(aclReadWrite)
		if tag == aclOthers {
			rights = 0
		}

		slices.Sort(ids[tag])
		for _, id := range slices.Compact(ids[tag]) {
			out = binary.LittleEndian.AppendUint16(out, tag)
			out = binary.LittleEndian.AppendUint16(out, rights)
			out = binary.LittleEndian.AppendUint32(out, id)
		}
	}

	return out
}
