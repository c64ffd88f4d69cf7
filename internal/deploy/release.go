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

	r, err := open(ctx, d, s, o)
	if err != nil {
		return r, err
	}

	keyErr := r.Site.ReadKey()
	x, err := recipe.NewReleaser(r.Site, r.Facts, want.Site)
	if err != nil {
		return r, err
	}

	to, err := x.Previous()
	r.Closing = []string{"Only the code went back. The database and the writable files are unchanged."}
	if want.Folder != "" {
		if x.Current() == 1 && keyErr != nil { // the first release writes drover.conf
			return r, keyErr
		}

		to, err = r.stage(ctx, x, want, o)
	}

	if err != nil {
		return r, err
	}

	var throughVIP plan.Plan
	if want.Site == "" {
		throughVIP = proof.ThroughVIP(r.Site)
	}

	r.work = slices.Concat(r.work, x.Switch(to, throughVIP), x.FreeCache())
	r.Summary = fmt.Sprintf("Release %d is live", to)

	report := o.Report
	o.Report = func(e plan.Event) {
		r.Migrated = r.Migrated || e.Title == recipe.MigrationTitle
		report(e)
	}

	return r, r.inspect(ctx, o)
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

// stage compares the owner's folder with the site, and plans to bring it to all servers. It returns the release's number.
func (r *Run) stage(ctx context.Context, x *recipe.Releaser, want Release, o Options) (int, error) {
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
		return 0, &plan.TaskError{Machine: origin.Name, Title: "compare the site's files with " + want.Folder, Err: err}
	}

	exposed, err := findExposed(folder, x.Kind())
	if err != nil {
		return 0, err
	}

	r.Findings = slices.Concat(r.Findings, differences.findings(want.DropFiles), exposed)
	if r.stopped() {
		return 0, ErrStopped
	}

	work, number := x.Stage(want.Folder, commitOf(ctx, want.Folder))
	r.work = append(r.work, work...)
	if !want.DropFiles {
		r.work = append(r.work, x.CheckUnchanged(compared))
	}

	r.Closing = []string{"To go back: " + rollbackCommand(want.Site)}
	return number, nil
}

// rollbackCommand returns the command that rolls back a site block's app, or the main app for an empty name.
func rollbackCommand(block string) string {
	if block == "" {
		return "drover deploy rollback"
	}

	return "drover deploy rollback --site " + block
}
