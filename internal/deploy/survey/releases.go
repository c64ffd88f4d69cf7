package survey

import (
	"slices"
	"time"
)

// Releases describes an app's tree of releases on one machine.
type Releases struct {
	App     string
	Origin  string // as the agent knows it; empty if that does not answer
	Current int    // 0 if the link is missing
	Kept    []int  // in ascending order
	Sources map[int]Source
}

// A Source says where a release is from.
type Source struct {
	Uploaded time.Time
	Commit   string // empty if the folder was not in git
}

// A Switch is a release or a rollback that has begun. The machines store it beside the run's journal.
type Switch struct {
	Site     string // the name of a site block; empty for the main app
	From, To int
}

// IsRollback reports whether the switch leads to an earlier release.
func (s Switch) IsRollback() bool { return s.To < s.From }

// OpenTokens returns the tokens that the other machines expect of a web server which has missed a release, and that it
// still lacks. A server without any is up to date.
func (all Machines) OpenTokens(server string) (tokens []string) {
	for _, f := range all {
		if token := f.Absent[server]; token != "" && !slices.Contains(all[server].CaughtUp, token) {
			tokens = appendNew(tokens, token)
		}
	}

	slices.Sort(tokens)
	return tokens
}
