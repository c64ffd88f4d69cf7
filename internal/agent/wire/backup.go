package wire

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/text/progress"
)

// BackupState is the status of the backup repository, plus this agent's own running job and problems.
type BackupState struct {
	BackupStatus
	State    string            `json:"state_folder"`
	Folder   string            `json:"working_directory,omitempty"` // the agent's, for its relative paths
	Running  string            `json:"running,omitempty"`           // backup or verify
	Progress *progress.Report  `json:"progress,omitempty"`
	Shipped  time.Time         `json:"binlog_copied,omitzero"`
	Problems map[string]string `json:"problems,omitempty"` // by task
	Overdue  bool              `json:"overdue,omitempty"`  // the backup after the last one should be there by now
}

// BackupStatus summarizes the contents of a backup repository. It is the same on every machine that
// reads the repository.
type BackupStatus struct {
	Repository string            `json:"repository"`
	Backups    int               `json:"backups"`
	Broken     int               `json:"broken"`
	Bytes      int64             `json:"bytes"`
	Recent     []BackupSummary   `json:"recent_backups,omitempty"` // the last 60, oldest first
	Last       *BackupJob        `json:"last_backup,omitempty"`    // valid, and of the whole site
	Proven     *BackupJob        `json:"last_proven_restore,omitempty"`
	Incomplete *IncompleteBackup `json:"incomplete,omitempty"` // the newest valid backup, if it lacks a part of the site
	Next       *BackupJob        `json:"next_backup,omitempty"`
	From       time.Time         `json:"restore_from,omitzero"` // the database can be restored to any second from here
	Until      time.Time         `json:"restore_until,omitzero"`
	Servers    []BackupServer    `json:"servers"` // with a running agent; the first takes the backups
}

// A BackupJob describes one run that makes a backup or verifies one.
type BackupJob struct {
	ID      string     `json:"id,omitempty"`
	Kind    BackupKind `json:"kind"`
	Time    time.Time  `json:"time"`
	Seconds float64    `json:"seconds,omitempty"`
}

// A BackupSummary is one backup in a BackupStatus.
type BackupSummary struct {
	BackupJob
	Base    string `json:"base,omitempty"` // the ID of the backup that it builds on
	Bytes   int64  `json:"bytes"`
	Proven  bool   `json:"proven,omitempty"`  // by a test restore
	Partial bool   `json:"partial,omitempty"` // it lacks a part of the site
	Broken  bool   `json:"broken,omitempty"`
}

// IncompleteBackup names a backup that is valid but does not cover the whole site, and lists what is missing.
type IncompleteBackup struct {
	ID    string    `json:"id"`
	Time  time.Time `json:"time"`
	Lacks Notes     `json:"lacks"` // the first few
}

// A BackupRole says how well a server is suited to take the backups.
type BackupRole string

// A BackupServer describes a server that could take the backups. Each agent writes its own to the repository regularly,
// and reads all of them, so all agents pick the same server. If they ever disagree, two backups are made, which does no
// harm.
type BackupServer struct {
	Name       string     `json:"name"`
	Role       BackupRole `json:"role"`
	Failing    bool       `json:"failing"`               // its last backup failed
	StaleFiles bool       `json:"stale_files,omitempty"` // its copy of a synced tree is behind
	HasKey     bool       `json:"has_key"`               // it can read the backups
	Seen       time.Time  `json:"seen"`

	ServerID uint32 `json:"server_id,omitempty"` // of its MariaDB
	Filtered bool   `json:"filtered,omitempty"`  // that server has a binlog_* or replicate_* filter
}

// Notes are sentences for the user, without their full stops.
type Notes []string

// Add appends a note, formatted as by fmt.Sprintf.
func (n *Notes) Add(format string, values ...any) { *n = append(*n, fmt.Sprintf(format, values...)) }

// AddSome appends the first five of the given lines as notes. If there are more, it adds a note that says how many.
func (n *Notes) AddSome(lines []string) {
	const shown = 5
	*n = append(*n, lines[:min(len(lines), shown)]...)
	if len(lines) > shown {
		n.Add("and %d more like that", len(lines)-shown)
	}
}

// Err returns one error whose text is all of the notes, separated by semicolons.
func (n Notes) Err() error { return errors.New(strings.Join(n, "; ")) }

// A BackupKind says whether a backup is full or builds on an earlier one.
type BackupKind string
