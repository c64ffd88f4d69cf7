package slots

import (
	"cmp"
	"sync/atomic"
	"syscall"
)

// reservedFiles is how many open files no client can take. They are for the control socket, checks and reloads.
const reservedFiles = 64

// fileLimit is the process's limit on open files, or 0 if that is not known.
var fileLimit atomic.Int64

// SetFileLimit sets the process's limit on open files.
func SetFileLimit(n int) { fileLimit.Store(int64(n)) }

// CheckFile returns EMFILE if a new descriptor is a reserved one, which the caller must then close.
// The kernel hands out the lowest free number, so the highest numbers are the reserve, and nothing
// needs to be counted.
func CheckFile(fd uintptr) error {
	limit := fileLimit.Load()
	if limit == 0 || int64(fd) < limit-min(reservedFiles, limit/4) {
		return nil
	}

	RecordShortage(Files)
	return syscall.EMFILE
}

// CheckSocket is CheckFile for a socket.
func CheckSocket(raw syscall.RawConn) error {
	var refusal error
	err := raw.Control(func(fd uintptr) { refusal = CheckFile(fd) })
	return cmp.Or(err, refusal)
}

// CheckConn is CheckFile for a connection.
func CheckConn(conn syscall.Conn) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	return CheckSocket(raw)
}

// FilesAreScarce reports whether a new descriptor shows that three quarters of the files are open.
func FilesAreScarce(fd uintptr) bool {
	limit := fileLimit.Load()
	return limit != 0 && int64(fd) >= limit/4*3
}
