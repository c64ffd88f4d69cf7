package site

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

const (
	appliedFormat = 1
	// keptVersions is how many versions of the file the machines remember.
	keptVersions = 20
)

// A File is the site's file on an administrator's machine.
type File struct {
	Place    string // HOST:PATH
	Modified time.Time
	// Text has the lines of the file and of its includes. It leaves the comments out, because one may have a secret.
	Text string
}

// plainText returns statements as the lines of a file.
func plainText(statements []syntax.Statement, indent string) string {
	var text strings.Builder
	for _, s := range statements {
		line := indent + strings.TrimSpace(s.Text)
		if s.HasBlock {
			line += " {\n" + plainText(s.Block, indent+"    ") + indent + "}"
		}

		text.WriteString(line + "\n")
	}

	return text.String()
}

// A Version is the settings of a file that was applied.
type Version struct {
	Time     time.Time
	Place    string // of that File
	Settings Settings
}

// An AppliedFile is the site's file as the machines keep it.
type AppliedFile struct {
	Format   int
	Serial   int // of the site's record. If that has another, an older Drover has applied another file since
	Text     string
	Versions []Version // the newest last; there is at least one
}

// ParseAppliedFile is the reverse of AppliedFile.Record.
func ParseAppliedFile(text string) (*AppliedFile, error) {
	var a AppliedFile
	if err := json.Unmarshal([]byte(text), &a); err != nil {
		return nil, err
	}

	if a.Format != appliedFormat || len(a.Versions) == 0 {
		return nil, fmt.Errorf("it has format %d: use a newer Drover", a.Format)
	}

	return &a, nil
}

// Record returns the file as the machines store it: one line of JSON.
func (a AppliedFile) Record() string {
	text, _ := json.Marshal(a) // these types can't fail
	return string(text)
}

// Newest returns the version that is in force.
func (a AppliedFile) Newest() Version { return a.Versions[len(a.Versions)-1] }

// With returns what the machines keep once the site is applied. The receiver may be the zero AppliedFile.
func (a AppliedFile) With(s Site, now time.Time) AppliedFile {
	a.Format = appliedFormat
	a.Serial = s.Serial
	a.Text = s.File.Text

	settings := s.Settings()
	if len(a.Versions) == 0 || !maps.Equal(a.Newest().Settings, settings) {
		kept := a.Versions[max(0, len(a.Versions)+1-keptVersions):]
		a.Versions = append(slices.Clone(kept), Version{now, s.File.Place, settings})
	}

	return a
}

// IsNewerThan reports whether the site's file dates from before the applied one.
//
// The settings alone can't show that, because an owner may take a change back on purpose. So the file in which the last
// changes were made may lack them, if it was saved afterwards.
func (a AppliedFile) IsNewerThan(s Site) bool {
	newest := a.Newest()
	settings := s.Settings()
	earlier := a.Versions[:len(a.Versions)-1]

	editedSince := s.File.Place == newest.Place && !s.File.Modified.Before(newest.Time.Truncate(time.Second))
	for editedSince && len(earlier) > 0 && a.Versions[len(earlier)].Place == s.File.Place {
		earlier = earlier[:len(earlier)-1]
	}

	// An older file may have an edit of its own. It still lacks all that has changed since some version.
	for _, since := range earlier {
		changes := since.Settings.ChangesTo(newest.Settings)

		isNotOld := func(c Change) bool {
			hasOlderValue := slices.ContainsFunc(earlier, func(v Version) bool { return v.Settings.agrees(settings, c.Setting) })
			return !hasOlderValue || newest.Settings.agrees(settings, c.Setting)
		}
		if len(changes) > 0 && !slices.ContainsFunc(changes, isNotOld) {
			return true
		}
	}

	return false
}
