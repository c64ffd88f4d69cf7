package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// IsMount reports whether a file system is mounted at a path.
func IsMount(path string) bool {
	var s unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, 0, &s) != nil || s.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT == 0 {
		return differsFromParent(path) // before Linux 5.8
	}
	return s.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}

// differsFromParent reports whether a path is on another mount than its folder. Device numbers would miss a bind mount.
func differsFromParent(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return false
	}

	own := mountID(path)
	parent := mountID(filepath.Dir(path))
	return path == "/" || own != "" && parent != "" && own != parent
}

// mountID returns the ID of the mount that a path is on (proc_pid_fdinfo(5)), or "".
func mountID(path string) string {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return ""
	}
	defer unix.Close(fd)

	info, _ := os.ReadFile("/proc/self/fdinfo/" + strconv.Itoa(fd))
	_, rest, _ := strings.Cut(string(info), "mnt_id:")
	id, _, _ := strings.Cut(rest, "\n")

	return id
}

const mountinfo = "/proc/self/mountinfo"

var unescapeMount = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// MountsBelow returns the mount points below a folder, relative to it and sorted.
func MountsBelow(folder string) (names []string) {
	folder, err := filepath.EvalSymlinks(folder)
	if err != nil {
		return nil
	}

	table, _ := os.ReadFile(mountinfo) // nothing works without /proc
	for line := range strings.Lines(string(table)) {
		if fields := strings.Split(line, " "); len(fields) > 4 {
			if name, ok := strings.CutPrefix(unescapeMount.Replace(fields[4]), folder+"/"); ok {
				names = append(names, name)
			}
		}
	}

	slices.Sort(names)
	return names
}

// A MountTable notices mounts and unmounts (proc_pid_mounts(5)).
type MountTable struct{ fd int }

// OpenMountTable opens /proc/self/mountinfo. It avoids os.File, because Go's poller would consume the notifications.
func OpenMountTable() (MountTable, error) {
	fd, err := unix.Open(mountinfo, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		err = &fs.PathError{Op: "open", Path: mountinfo, Err: err}
	}
	return MountTable{fd}, err
}

// Changed reports whether a file system may have been mounted or unmounted since the last call.
func (m MountTable) Changed() bool {
	n, _ := unix.Poll([]unix.PollFd{{Fd: int32(m.fd), Events: unix.POLLPRI}}, 0)
	return n != 0
}

// Close closes the descriptor of /proc/self/mountinfo.
func (m MountTable) Close() error { return unix.Close(m.fd) }

// IsRemote reports whether other machines can write to the file system at a path.
func IsRemote(path string) bool {
	var s unix.Statfs_t
	return unix.Statfs(path, &s) == nil && slices.Contains([]uint32{
		unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC, unix.FUSE_SUPER_MAGIC,
		unix.V9FS_MAGIC, unix.OCFS2_SUPER_MAGIC,
	}, uint32(s.Type))
}

// Space describes a file system.
type Space struct {
	Device     uint64
	Size, Free int64 // bytes
}

// SpaceAt describes the file system of a folder.
func SpaceAt(folder string) (Space, error) {
	r, err := Open(folder)
	if err != nil {
		return Space{}, err
	}
	defer r.Close()
	return r.Space()
}

// Space describes the tree's file system.
func (r *Root) Space() (Space, error) {
	var s unix.Statfs_t
	err := unix.Fstatfs(r.fd, &s)
	return Space{r.Inode.Device, int64(s.Blocks) * s.Bsize, int64(s.Bavail) * s.Bsize}, err
}

// Used returns the bytes that a file takes on its disk.
func Used(info fs.FileInfo) int64 { return info.Sys().(*syscall.Stat_t).Blocks * 512 }
