package mariadb

import (
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// largeFile is the size in bytes from which a rebuilt table can make a backup give way.
const largeFile = 32 << 20

// streaming matches the line with which mariadb-backup begins an InnoDB file.
var streaming = lazy.Compile(`Streaming (\S+\.ibd)\b`)

// stages follows mariadb-backup through the stages of the backup lock, by its statements and by its log.
type stages struct {
	data      string // the data directory
	beforeEnd func() // is called when the copy is complete, and commits are still blocked

	partialLine string

	mu    sync.Mutex // protects what follows
	stage string
	lock  giveway.BackupLock
}

// onQuery takes each statement of mariadb-backup before the server does.
func (s *stages) onQuery(session uint64, query string) {
	stage, ok := strings.CutPrefix(query, "BACKUP STAGE ")
	if !ok {
		return
	}

	// Each other stage can hold up the site. Even START waits for LOCK TABLES, and the site's DDL queues behind it.
	lock := giveway.BackupLock{Session: session}
	if stage == "END" {
		s.beforeEnd()
		lock = giveway.BackupLock{}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.stage = stage
	s.lock = lock
}

func (s *stages) currentLock() giveway.BackupLock {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lock
}

// Write takes the log of mariadb-backup.
func (s *stages) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	lines := strings.Split(s.partialLine+string(p), "\n")
	last := len(lines) - 1
	s.partialLine = lines[last]

	for _, line := range lines[:last] {
		if match := streaming.FindStringSubmatch(line); match != nil && strings.HasPrefix(s.stage, "BLOCK_") {
			s.lock.Recopying = s.largeTable(match[1])
		} else if strings.HasSuffix(line, "...done") {
			s.lock.Recopying = nil
		}
	}

	return len(p), nil
}

// largeTable returns the table of a file, with its name as on disk. It returns nil for a small file.
func (s *stages) largeTable(path string) *giveway.Table {
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.data, path)
	}
	if info, err := os.Stat(path); err != nil || info.Size() < largeFile {
		return nil
	}

	database, name := tableOfFile(path)
	return &giveway.Table{Database: database, Name: name}
}
