package syntax

import "strings"

// A Script is a command to run, with the user and group to run it as.
type Script struct {
	At      Position
	Command []string
	User    string // by name or number; empty: the default
	Group   string
}

// Quoted returns the command with each word in single quotes, as keepalived dumps it.
func (s *Script) Quoted() string {
	if s == nil {
		return ""
	}
	return "'" + strings.Join(s.Command, "' '") + "'"
}
