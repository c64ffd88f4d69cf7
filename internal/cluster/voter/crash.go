package voter

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

const ioErrorFile = "io-error"

// A crashHook marks its folder if an I/O error ends etcd. After a failed sync, the page cache may
// show data that is not on the disk.
type crashHook string

func onCrash(folder string) []zap.Option {
	return []zap.Option{zap.WithFatalHook(crashHook(folder)), zap.WithPanicHook(crashHook(folder))}
}

func (folder crashHook) OnWrite(e *zapcore.CheckedEntry, fields []zapcore.Field) {
	for _, f := range fields {
		if err, _ := f.Interface.(error); errors.Is(err, syscall.EIO) {
			_ = os.WriteFile(filepath.Join(string(folder), ioErrorFile), nil, 0o600) // if that fails too, CheckDisk will
		}
	}
	panic(e.Message)
}

// HadIOError reports, once, whether the last voter in the folder has ended with an I/O error.
func HadIOError(folder string) bool { return os.Remove(filepath.Join(folder, ioErrorFile)) == nil }
