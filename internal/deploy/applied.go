package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// appliedFile returns the file that most machines keep, so that one broken-into server can't forge it. Of two that are
// as common, it returns the newer. It returns nil if no machine keeps one.
func appliedFile(contacts []*contact) *site.AppliedFile {
	var files []*site.AppliedFile
	copies := map[string]int{}
	for _, c := range contacts {
		if f := c.facts.AppliedFile; f != nil {
			files = append(files, f)
			copies[f.Record()]++
		}
	}

	if len(files) == 0 {
		return nil
	}

	return slices.MaxFunc(files, func(a, b *site.AppliedFile) int {
		return cmp.Or(
			cmp.Compare(copies[a.Record()], copies[b.Record()]),
			cmp.Compare(a.Serial, b.Serial),
			a.Newest().Time.Compare(b.Newest().Time),
		)
	})
}

// lastApplied returns the machine that has the record of the last complete run, or nil.
func lastApplied(contacts []*contact) (newest *contact) {
	for _, c := range contacts {
		if a := c.facts.Applied; a != nil && (newest == nil || a.Serial > newest.facts.Applied.Serial) {
			newest = c
		}
	}

	return newest
}

// A comparison says how the site's file differs from the applied one.
type comparison struct {
	changes []site.Change
	older   bool
	applied string // who has applied the other file, and when, as far as that is known
}

// compare compares a site with the last complete run. Before the first, there are no changes.
func compare(s site.Site, contacts []*contact) comparison {
	c := lastApplied(contacts)
	if c == nil {
		return comparison{}
	}

	if file := appliedFile(contacts); file != nil && file.Serial == c.facts.Applied.Serial {
		newest := file.Newest()

		return comparison{
			changes: newest.Settings.ChangesTo(s.Settings()),
			older:   file.IsNewerThan(s),
			applied: host.Printable(newest.Place) + ", which was applied at " + walltime.Format(newest.Time),
		}
	}

	// Drover 0.4.0 has kept only its record, with fewer settings and no versions.
	recorded, err := site.ParseRecord(s.Record())
	if err != nil {
		return comparison{}
	}

	changes := c.facts.Applied.Settings().ChangesTo(recorded.Settings())
	removes := slices.ContainsFunc(changes, func(c site.Change) bool { return c.New == nil })
	at := c.facts.AppliedAt.Add(-c.facts.Clock)

	return comparison{
		changes: changes,
		older:   removes && s.File.Modified.Before(at.Add(-c.facts.ClockGap)),
		applied: "the one that was applied at " + walltime.Format(at),
	}
}

// olderAdvice says what to do about an older file.
func (c comparison) olderAdvice() string {
	return "The site's file is older than " + c.applied + ". To get that file, run: drover deploy fetch"
}

// checkAge notes the changes of the site's file. It adds a finding if the file is older than the applied one.
func (r *Run) checkAge(revert bool) {
	c := compare(r.Site, r.contacts)
	r.Changes = c.changes

	if c.older && !revert {
		r.Findings = append(r.Findings, stop("", "older", "%s. To take the newer changes back, pass --revert.", c.olderAdvice()))
	}
}

// fileScript returns the commands that store the site's file beside the record with this serial.
func (r *Run) fileScript(serial int) string {
	s := r.Site
	s.Serial = serial

	file := cmp.Or(appliedFile(r.contacts), new(site.AppliedFile)).With(s, r.began)
	return fmt.Sprintf("cd %s\n(umask 077; printf '%%s\\n' %s >file.new)\nsync file.new\nmv file.new file.json\n",
		plan.State, shell.Quote(file.Record()))
}

// storeFile stores the site's file on the machines, unless they have it. No record needs to change for that: the file
// may differ in lines that only a release reads.
func (r *Run) storeFile(ctx context.Context) error {
	serial := lastApplied(r.contacts).facts.Applied.Serial
	settings := r.Site.Settings()

	lacksFile := func(c *contact) bool {
		f := c.facts.AppliedFile
		return f == nil || f.Serial != serial || f.Text != string([]rune(r.Site.File.Text)) || !maps.Equal(f.Newest().Settings, settings)
	}
	if !slices.ContainsFunc(r.contacts, lacksFile) {
		return nil
	}

	return r.everywhere(ctx, "store the site's file", r.fileScript(serial))
}

// A Fetched is the site's file as the machines keep it.
type Fetched struct {
	Text    string    `json:"text"`
	Applied time.Time `json:"applied"`
	From    string    `json:"from"` // HOST:PATH
}

// Fetch returns the applied file, from the machines that answer.
func (v *Session) Fetch() (Fetched, error) {
	file := appliedFile(v.contacts)
	c := lastApplied(v.contacts)

	switch {
	case c == nil:
		return Fetched{}, errors.New("no machine that answers has a site")
	case file == nil || file.Serial != c.facts.Applied.Serial:
		return Fetched{}, errors.New("an older Drover has applied the site's file, and has not stored it:\nget the file from whoever ran that")
	case strings.ContainsRune(file.Text, utf8.RuneError):
		return Fetched{}, errors.New("the applied file was not UTF-8, so its copy is damaged:\nget it from " + host.Printable(file.Newest().Place))
	}

	newest := file.Newest()
	return Fetched{host.Printable(file.Text), newest.Time, host.Printable(newest.Place)}, nil
}

// warning returns a finding about what the run ends or drops.
func warning(check, format string, args ...any) survey.Finding {
	return survey.Finding{Check: check, Text: fmt.Sprintf(format, args...), Warns: true}
}
