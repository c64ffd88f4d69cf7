package catalog

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
)

// A LackKind says in what way a backup is incomplete.
type LackKind string

// The ways in which a backup can be incomplete. Code that reads a stored backup must expect other values too.
const (
	NoFolder   LackKind = "folder"     // a configured folder is not in the backup
	NoDatabase LackKind = "database"   // MariaDB is not in the backup
	NoTable    LackKind = "table"      // a table was damaged
	NoMount    LackKind = "mount"      // a file system was not mounted
	Shrunk     LackKind = "shrink"     // a folder, or the database, has suddenly lost most of its content
	Stale      LackKind = "stale"      // this server's copy of a folder, or of the database, was behind
	Linked     LackKind = "link"       // a symbolic link leads to data outside the folders
	Unknown    LackKind = "unknown"    // Drover 0.2.0 left out a folder or the database
	Unread     LackKind = "unreadable" // some files could not be read
)

// A Lack is a part of the site that a backup does not hold.
type Lack struct {
	Kind   LackKind     `json:"kind"`
	Path   archive.Text `json:"path,omitempty"`   // a folder, or a link's target; "" for the database
	Reason string       `json:"reason"`           // a sentence for the user, without its full stop
	Advice string       `json:"advice,omitempty"` // what makes the next backup complete
}

// String says why this part of the site is missing from the backup, followed by any advice for the user.
func (l Lack) String() string { return strings.TrimSuffix(l.Reason+": "+l.Advice, ": ") }

// Lacks lists the parts of the site that one backup is missing, each with the reason.
type Lacks []Lack

// Has reports whether the backup is incomplete in any of the given ways, such as a missing folder (NoFolder).
func (all Lacks) Has(kinds ...LackKind) bool {
	return slices.ContainsFunc(all, func(l Lack) bool { return slices.Contains(kinds, l.Kind) })
}

// Reasons returns, for each part of the site that the backup is missing, the reason why.
func (all Lacks) Reasons() (reasons []string) {
	for _, l := range all {
		reasons = append(reasons, l.Reason)
	}
	return reasons
}

// Lines returns a line for each part of the site that the backup is missing: the reason, and any advice for the user.
func (all Lacks) Lines() (lines []string) {
	for _, l := range all {
		lines = append(lines, l.String())
	}
	return lines
}

// Missing returns what the backup lacks. Drover 0.2.0 recorded only that a backup was partial.
func (e *Entry) Missing() Lacks {
	if e.Partial && len(e.Lacks) == 0 {
		return Lacks{{Kind: Unknown, Path: "/", Reason: "a folder or the database is not backed up"}}
	}
	return e.Lacks
}

// Covers reports whether this backup is at least as complete as a backup that misses the parts
// listed in lacks: it misses no other part of the site.
func (e *Entry) Covers(lacks Lacks) bool {
	return !slices.ContainsFunc(e.Missing(), func(mine Lack) bool {
		return !slices.ContainsFunc(lacks, func(l Lack) bool { return l.Kind == mine.Kind && l.Path == mine.Path })
	})
}

// Reduced reports whether the backup leaves out a whole folder or the database. Such backups build only on each other,
// in incremental chains apart from the chains of the other backups.
func (e *Entry) Reduced() bool { return e.Missing().Has(NoFolder, NoDatabase, Unknown) }

// A Baseline holds the folder sizes, mounts and table count that the next backup expects, so that
// it can detect lost data. A backup that finds too little passes the earlier values on, so a loss
// stays known however many backups follow.
type Baseline struct {
	Areas  []Area         `json:"areas,omitempty"`
	Mounts []archive.Text `json:"mounts,omitempty"` // of the server that took the backup
	Tables int            `json:"tables,omitempty"`
}

// An Area is the size of a configured folder, or of a mount or a synced tree in one. The path /
// stands for all folders together.
type Area struct {
	Path  archive.Text `json:"path"`
	Files int          `json:"files"`
	Bytes int64        `json:"bytes"`
}

// Baseline returns the folder sizes, table count and mounts that a server's next backup expects, to
// detect lost data. The sizes and the count come from the newest backup of any server, the mounts
// only from that server's.
func (c *Catalog) Baseline(server string) (base Baseline) {
	if b := c.Newest(func(b *Backup) bool { return b.Baseline != nil }); b != nil {
		base.Areas = b.Baseline.Areas
		base.Tables = b.Baseline.Tables
	} else if b := c.Newest(func(b *Backup) bool { return b.Unreadable == nil && !b.Partial }); b != nil { // Drover 0.2.0 took it
		if b.Files != nil {
			base.Areas = []Area{{"/", b.Files.Count, b.Files.Bytes}}
		}
	}

	if b := c.Newest(func(b *Backup) bool { return b.Baseline != nil && b.Server == server }); b != nil {
		base.Mounts = b.Baseline.Mounts
	}

	return base
}
