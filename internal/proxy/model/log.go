package model

// An AccessLog says where requests are logged.
type AccessLog struct {
	Path string // empty for no log, "-" for standard output
	JSON bool   // instead of the combined format
	// Format replaces the combined format. It may use LogVariables besides Variables.
	Format Template
}

// LogVariables are the names that only the Format of an AccessLog may use.
var LogVariables []string
