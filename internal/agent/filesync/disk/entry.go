// Package disk reads and changes the files of a tree. It never follows a symbolic link inside the
// tree, and it changes each name in one step, so a web server sees the old file or the new one.
package disk

import (
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/wire"
)

// Text is a string of any bytes, such as a file name in GBK. It prints and marshals with the escapes of a Go string
// (\n, \xd6), so terminals and JSON lose nothing.
type Text = wire.FileName

// A Kind is a type of file. The numbers are stored and sent.
type Kind uint8

// The kinds of file. Gone means that the path does not exist; sockets and devices count as Gone too.
const (
	Gone Kind = iota
	Folder
	File
	Symlink
	FIFO
)

var kinds = map[uint32]Kind{unix.S_IFDIR: Folder, unix.S_IFREG: File, unix.S_IFLNK: Symlink, unix.S_IFIFO: FIFO}

// An Entry holds the properties of a path that must be equal on all servers: type, content, owner,
// mode, mtime and extended attributes. The zero Entry means that the path does not exist.
type Entry struct {
	Kind   Kind   `json:"kind"`
	Mode   uint32 `json:"mode,omitempty"`
	UID    uint32 `json:"uid,omitempty"`
	GID    uint32 `json:"gid,omitempty"`
	Mtime  int64  `json:"mtime,omitempty"`  // nanoseconds since 1970
	Size   int64  `json:"size,omitempty"`   // of a File
	Data   Text   `json:"data,omitempty"`   // a File's hash, or a Symlink's target
	Xattrs Text   `json:"xattrs,omitempty"` // ACLs included; encoded as a URL's query
}

// SameData reports whether two entries differ at most in owner, mode, time and extended attributes.
func (e Entry) SameData(o Entry) bool {
	return e.Kind == o.Kind && e.Size == o.Size && e.Data == o.Data
}

// An Inode identifies a file on this machine.
type Inode struct {
	Device uint64 `json:"device,omitempty"`
	Number uint64 `json:"inode,omitempty"`
}

// A Stamp holds a file's inode and ctime. It changes whenever the file does, so a file with the same Stamp
// need not be read again.
type Stamp struct {
	Inode
	Ctime int64 `json:"ctime,omitempty"` // nanoseconds since 1970; 0: read the file next time
	Used  int64 `json:"used,omitempty"`  // bytes on disk, which is less than the size of a sparse file
}

func stampOf(s *unix.Stat_t) Stamp { return Stamp{Inode{s.Dev, s.Ino}, s.Ctim.Nano(), s.Blocks * 512} }

// Top is the path of a tree's own folder.
const Top = "."

// ValidPath reports whether a path is clean and stays in the tree. Unlike fs.ValidPath, it takes any encoding.
func ValidPath(path string) bool {
	for name := range strings.SplitSeq(path, "/") {
		if name == "" || name == "." || name == ".." || name == spareName || strings.Contains(name, "\x00") {
			return path == Top
		}
	}
	return true
}

// Within reports whether path is folder or lies below it.
func Within(path, folder string) bool {
	rest, ok := strings.CutPrefix(path, folder)
	return folder == Top || folder == "/" || ok && (rest == "" || rest[0] == '/')
}
