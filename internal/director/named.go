package director

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/config"
)

// writePIDFiles writes the file of --pid, and the one that keepalived has with instance,
// net_namespace or use_pid_dir. The returned function removes them.
func writePIDFiles(given string, p *config.Process, log *slog.Logger) (remove func()) {
	named := p.PIDFile()
	if named != "" {
		_ = os.MkdirAll(filepath.Dir(named), 0o755) // WriteFile reports the failure
	}

	written := slices.DeleteFunc([]string{given, named}, func(path string) bool {
		if path == "" {
			return true
		}

		err := os.WriteFile(path, []byte(strconv.Itoa(os.Getpid())+"\n"), 0o644)
		if err != nil {
			log.Error("can't write the PID file: the director runs without it", "error", err)
		}

		return err != nil
	})

	return func() {
		for _, path := range written {
			_ = os.Remove(path) // it is the last thing that is done
		}
	}
}

// MovedTo returns the network namespaces to which net_namespace has moved a director, judging by the PID files.
func MovedTo() (names []string) {
	files, _ := filepath.Glob(config.PIDFolder + "/*/keepalived*.pid") // the pattern is valid
	for _, file := range files {
		names = append(names, filepath.Base(filepath.Dir(file)))
	}
	return slices.Compact(names)
}
