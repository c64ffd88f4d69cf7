package replica

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
)

// Status is a snapshot of a replica's state.
type Status = wire.ReplicaStatus

// Status returns the replica's latest status. It does not wait for a scan to end.
func (r *Replica) Status() Status {
	s := *r.status.Load()
	s.Writing = r.watcher.Busy()
	if scan := r.meter.Report(); scan.Step != "" {
		s.Scan = scan
	}
	return s
}

func (r *Replica) publish() {
	s := &Status{
		Claim:     r.claim(),
		Files:     r.files,
		Bytes:     r.bytes,
		Problem:   r.problem,
		Warnings:  slices.Sorted(maps.Values(r.warnings)),
		Drift:     len(r.drift),
		Healed:    r.healed,
		Resets:    r.resets,
		Undone:    r.recentlyUndone(),
		Conflicts: r.recentConflicts(),
		Rescued:   r.rescued(),
		Trash:     r.trashed,
		Checked:   r.checked,
		Unchecked: r.unchecked(),
	}
	if s.Drift > 0 {
		s.Paused = r.paused
		s.Examples = r.examples
	}

	r.status.Store(s)
	r.expiry.Store(new(r.state.Expiry))
}

const mostWarnings = 10

// warn keeps err in the status as a warning until it is called with a nil error for the same job. It reports whether
// err is not nil.
func (r *Replica) warn(job string, err error) bool {
	if err == nil {
		delete(r.warnings, job)
		return false
	}

	if r.warnings[job] == "" && r.ctx.Err() == nil && r.hasRoomToWarn(job) {
		r.warnings[job] = fmt.Sprintf("can't %s: %v", disk.Text(job), err)
		r.emit("FAILED", slog.LevelWarn, "%s", r.warnings[job])
	}

	return true
}

// hasRoomToWarn reports whether a warning about job is within mostWarnings, or exempt from that limit.
func (r *Replica) hasRoomToWarn(job string) bool {
	if len(r.warnings) < mostWarnings || job == watching {
		return true
	}
	return strings.HasPrefix(job, reading) && r.unchecked() == ""
}

func (r *Replica) emit(state string, level slog.Level, format string, args ...any) {
	r.hooks.Emit(daemon.Event{State: state, Level: level, Subject: r.rules.Name, Message: fmt.Sprintf(format, args...)})
}
