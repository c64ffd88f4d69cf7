package wire

import (
	"strings"
	"time"
)

// A RestorePreflight is the result of the checks before a restore.
type RestorePreflight struct {
	Backup  string    `json:"backup"` // the ID that it starts from
	Time    time.Time `json:"as_of"`
	Proven  bool      `json:"proven"`            // the backup has passed a test restore
	Missing bool      `json:"missing,omitempty"` // the backup lacks the name, but the binary logs may create it
	Needed  int64     `json:"bytes_needed"`      // an estimate of the space for unpacking
	Free    int64     `json:"bytes_free"`

	Lacks  Notes        `json:"lacks,omitempty"`        // what the backup does not hold
	Nested []NestedTree `json:"nested_trees,omitempty"` // that would go back in time with the folder
}

// Restored is the result of a restore, or the plan of a dry run.
type Restored struct {
	ID           string         `json:"id"`
	Items        []RestoredItem `json:"items"`
	Transactions int            `json:"transactions"` // replayed from binary logs
	Seconds      float64        `json:"seconds"`
	Problems     Notes          `json:"problems,omitempty"`     // what is missing although the data is in force
	Lacks        Notes          `json:"lacks,omitempty"`        // what the backup does not hold
	Nested       []NestedTree   `json:"nested_trees,omitempty"` // that go back in time with a folder
	Compared
}

// A RestoredItem is one folder, file, database, table or data directory that a restore brings back from a backup.
type RestoredItem struct {
	Kind  string     `json:"kind"` // folder, file, database, table or data directory
	Name  BackupName `json:"name"`
	Time  time.Time  `json:"as_of"`
	Aside BackupName `json:"aside,omitempty"` // the folder or database that keeps what it replaced
	Rows  *RowCounts `json:"rows,omitempty"`  // of a table or database that was restored beside the live one
}

// A NestedTree is a synced tree inside a folder that a restore replaces. It goes back in time with
// that folder, on all its servers.
type NestedTree struct {
	Name string `json:"name"`
	Path string `json:"path"`
}

// Compared counts the files, bytes, tables and rows that were restored and found to match what the
// backup recorded for them.
type Compared struct {
	Files  int   `json:"files"`
	Bytes  int64 `json:"bytes"`
	Tables int   `json:"tables"`
	Rows   int64 `json:"rows"`
	Notes  Notes `json:"notes,omitempty"`
}

// RowCounts holds the number of rows in a restored copy of a table or database, and in the live one.
type RowCounts struct {
	Copy int64 `json:"copy"`
	Live int64 `json:"live"`
}

// Prefixes of the databases that a restore creates.
const (
	NewPrefix  = "drover_new_"
	OldPrefix  = "drover_old_"
	CopyPrefix = "drover_copy_"
)

// IsDroverDatabase reports whether a database belongs to Drover and not to the site: a restore
// created it, or it records which server is the primary.
func IsDroverDatabase(name string) bool {
	return name == "drover" || strings.HasPrefix(name, NewPrefix) || strings.HasPrefix(name, OldPrefix) ||
		strings.HasPrefix(name, CopyPrefix)
}
