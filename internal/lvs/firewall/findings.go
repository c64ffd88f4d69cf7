package firewall

import "strings"

// A Finding is a remark about a rule, a chain or a service.
type Finding struct {
	Place
	Reason string
}

// String returns the finding as one line.
func (f Finding) String() string {
	line := f.Name() + ": " + f.Reason
	if f.Text != "" {
		line += ": " + f.Text
	}
	return line
}

// Findings collects findings without duplicates.
type Findings struct {
	List  []Finding // the first maxFindings
	Count int       // including the findings that are not listed
	seen  map[Finding]bool
}

func (f *Findings) add(at Place, reason string) {
	found := Finding{at, reason}
	if f.seen[found] {
		return
	}

	if f.seen == nil {
		f.seen = map[Finding]bool{}
	}

	f.seen[found] = true
	f.Count++
	if f.Count <= maxFindings {
		at.Where = clip(at.Where)
		at.Text = clip(at.Text)
		f.List = append(f.List, Finding{at, clip(reason)})
	}
}

// A Report says what an import lacks.
type Report struct {
	Skipped   Findings // what was not imported, and why
	Unchanged int      // how many services got no rules because of that
	Notes     Findings // rules that have no counterpart, but don't affect the result for today's clients
}

// clip cuts text that is too long for a message.
func clip(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "..."
}
