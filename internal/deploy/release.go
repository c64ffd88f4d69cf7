package deploy

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/proof"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// A Release asks for other code.
type Release struct {
	Site      string // the name of a site block; empty for the main app
	Folder    string // on the administrator's machine; empty for the release before
	DropFiles bool   // go on although files would no longer be served
}

// PrepareRelease plans a release or a rollback.
func PrepareRelease(ctx context.Context, d *host.Dialer, s site.Site, want Release, o Options) (*Run, error) {
	if entries, err := os.ReadDir(want.Folder); want.Folder != "" && len(entries) == 0 {
		return &Run{Site: s}, cmp.Or(err, fmt.Errorf("%s is empty: expected the app's files", want.Folder))
	}

	if err := checkPrivate(s, want.Folder); err != nil {
		return &Run{Site: s}, err
	}

	o.releases = want.Folder != ""
	o.switches = true

	r, err := open(ctx, d, s, o)
	if err != nil {
		return r, err
	}

	keyErr := r.Site.ReadKey()
	x, err := recipe.NewReleaser(r.Site, r.Facts, want.Site)
	if err != nil {
		return r, err
	}

	if want.Folder != "" && x.Current() == 1 && keyErr != nil { // the first release writes drover.conf
		return r, keyErr
	}

	if r.switching, err = r.chooseSwitch(x, want); err != nil {
		return r, err
	}

	r.work = x.Begin(r.switching)
	r.Closing = []string{"Only the code went back. The database and the writable files are unchanged."}
	if want.Folder != "" {
		if err := r.stage(ctx, x, want, o); err != nil {
			return r, err
		}
	}

	r.work = slices.Concat(r.work, x.Switch(r.switching.To, r.throughVIP(want)), x.FreeCache())
	r.Summary = fmt.Sprintf("Release %d is live", r.switching.To)
	r.noteAbsence()

	report := o.Report
	o.Report = func(e plan.Event) {
		r.Migrated = r.Migrated || e.Title == recipe.MigrationTitle
		report(e)
	}

	return r, r.inspect(ctx, o)
}

// chooseSwitch returns the releases between which the run switches. A rollback finishes an interrupted rollback, and takes
// an interrupted release back.
func (r *Run) chooseSwitch(x *recipe.Releaser, want Release) (survey.Switch, error) {
	if want.Folder != "" {
		return survey.Switch{Site: want.Site, From: x.Current(), To: x.Next()}, nil
	}

	last := unfinishedSwitch(r.Site, r.contacts)
	if last != nil && last.Site == want.Site && (last.From == x.Current() || last.To == x.Current()) {
		return survey.Switch{Site: want.Site, From: max(last.From, last.To), To: min(last.From, last.To)}, nil
	}

	to, err := x.Previous()
	return survey.Switch{Site: want.Site, From: x.Current(), To: to}, err
}

// throughVIP returns the proof that the main app answers through the directors.
func (r *Run) throughVIP(want Release) plan.Plan {
	if want.Site != "" {
		return nil
	}

	present := r.Site
	present.Machines = slices.DeleteFunc(slices.Clone(r.Site.Machines), func(m site.Machine) bool {
		return r.absent != nil && m.Name == r.absent.Name
	})

	return proof.ThroughVIP(present, r.Facts)
}

// noteAbsence says what becomes of the machine that the run goes on without.
func (r *Run) noteAbsence() {
	c := r.absent
	if c == nil {
		return
	}

	r.Findings = append(r.Findings, survey.Finding{
		Machine: c.Name,
		Check:   "absent",
		Text:    fmt.Sprintf("it does not answer, so the run goes on without it (%v).", c.err),
	})

	if c.Has(site.Web) {
		r.Closing = append(r.Closing, c.Name+" gets no visitors and runs no job until it has caught up by itself.")
	}
}

// checkPrivate refuses to upload a folder that has one of the site's secret files.
func checkPrivate(s site.Site, folder string) error {
	top, err := os.Stat(folder)
	if err != nil {
		return nil // there is nothing to upload
	}

	for _, file := range s.SecretFiles() {
		parent, err := filepath.EvalSymlinks(file)
		for err == nil && parent != filepath.Dir(parent) {
			parent = filepath.Dir(parent)
			if info, err := os.Stat(parent); err == nil && os.SameFile(info, top) {
				return fmt.Errorf("the secret %s is in the app's folder, where visitors could read it: move it out", file)
			}
		}
	}

	return nil
}

// stage compares the owner's folder with the site, and plans to bring it to all servers.
func (r *Run) stage(ctx context.Context, x *recipe.Releaser, want Release, o Options) error {
	r.checkAge(o.Revert)
	r.storesFile = true

	if home, paths := x.Shared(); x.Current() == 1 {
		r.Findings = append(r.Findings, survey.Finding{Check: "release", Text: fmt.Sprintf(
			"After this release, the app can change only its writable paths: %s. The rest of %s is no longer served; it stays as release 1.",
			cmp.Or(strings.Join(paths, ", "), "it has none"), home)})
	}

	folder := x.Folder(want.Folder)
	origin := r.contacts[slices.IndexFunc(r.contacts, func(c *contact) bool { return c.Name == x.Origin() })]
	compared := time.Now().Add(origin.facts.Clock)

	differences, err := compareFiles(ctx, origin.host, x, folder)
	if err != nil {
		return &plan.TaskError{Machine: origin.Name, Title: "compare the site's files with " + want.Folder, Err: err}
	}

	exposed, err := findExposed(folder, x.Kind())
	if err != nil {
		return err
	}

	r.Findings = slices.Concat(r.Findings, differences.findings(want.DropFiles), exposed)
	if r.stopped() {
		return ErrStopped
	}

	work, err := x.Stage(want.Folder, commitOf(ctx, want.Folder))
	if err != nil {
		return err
	}

	r.work = append(r.work, work...)
	if !want.DropFiles {
		r.work = append(r.work, x.CheckUnchanged(compared))
	}

	r.Closing = []string{"To go back: " + rollbackCommand(want.Site)}
	return nil
}
