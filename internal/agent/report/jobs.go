package report

import (
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// copyOverdue lets the hourly copy of the backups fail once or twice, or take long.
const copyOverdue = 3 * time.Hour

// addJobs adds the last run of each job in the crontab. A job that has left the crontab leaves its result behind, which
// no longer counts. root is the machine's whole file system.
func (r *draft) addJobs(root fs.FS) {
	crontab, _ := fs.ReadFile(root, relative(wire.Crontab)) // most machines have none

	for line := range strings.Lines(string(crontab)) {
		words := strings.Fields(line)
		if len(words) < 2 || strings.HasPrefix(line, "#") {
			continue
		}

		run, found := lastRun(root, words[len(words)-1])
		if found && len(r.Jobs) < wire.MaxJobs {
			r.Jobs = append(r.Jobs, run)
		}
	}
}

func lastRun(root fs.FS, job string) (run status.JobRun, found bool) {
	text, err := fs.ReadFile(root, path.Join(relative(wire.JobResults), job))
	if err != nil {
		return run, false
	}

	var ended int64
	_, err = fmt.Sscan(string(text), &run.Name, &ended, &run.Status)
	run.Ended = time.Unix(ended, 0)

	return run, err == nil
}

// addBackupCopy adds a fault if this machine should copy the backups to a second place, and has not done so for long.
// The stamp's age also shows a stopped timer and a missing mount, with which the service never fails.
func (r *draft) addBackupCopy(root fs.FS, now time.Time) {
	service, err := fs.Stat(root, relative(wire.CopyService))
	if err != nil {
		return
	}

	// The first copy to a new place begins when the service is written.
	since := service.ModTime()
	if stamp, err := fs.Stat(root, relative(wire.CopyStamp)); err == nil && stamp.ModTime().After(since) {
		since = stamp.ModTime()
	}

	if now.Sub(since) > copyOverdue {
		r.fault(status.BackupNotCopied, "", status.Values{"time": since.UTC().Format(timeLayout)})
	}
}

// relative returns an absolute path as an fs.FS takes it.
func relative(name string) string { return strings.TrimPrefix(name, "/") }
