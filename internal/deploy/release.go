package deploy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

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

		err = r.checkUnshared(ctx, x, want)
		r.work, to = x.Stage(want.Folder)
		r.noteShared(x, want.Folder)

		r.Closing = []string{"To go back: drover deploy rollback"}
		if want.Site != "" {
			r.Closing[0] += " --site " + want.Site
		}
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

func (r *Run) noteShared(x *recipe.Releaser, folder string) {
	home, paths := x.Shared()
	note := func(format string, args ...any) {
		r.Findings = append(r.Findings, survey.Finding{Check: "release", Text: fmt.Sprintf(format, args...)})
	}
	if x.Current() == 1 {
		note("After this release, the app can change only its writable paths: %s. The rest of %s is no longer served; it stays as release 1.",
			cmp.Or(strings.Join(paths, ", "), "it has none"), home)
	}

	if both := slices.DeleteFunc(paths, func(p string) bool { return !exists(folder, p) }); len(both) > 0 {
		note("Your copy of a writable path counts only if the site lacks it: %s.", strings.Join(both, ", "))
	}
}

func exists(folder, name string) bool {
	_, err := os.Lstat(filepath.Join(folder, name))
	return err == nil
}

// checkUnshared refuses a release after which a shared file would be neither writable nor in the folder.
func (r *Run) checkUnshared(ctx context.Context, x *recipe.Releaser, want Release) error {
	if want.DropFiles {
		return nil
	}

	source := x.Unshared()
	c := r.contacts[slices.IndexFunc(r.contacts, func(c *contact) bool { return c.Name == source.Machine })]
	lost := &lostFiles{folder: want.Folder}
	if err := c.host.Run(ctx, source.Script, nil, lost); err != nil {
		return &plan.TaskError{Machine: c.Name, Title: "list the site's files", Err: err}
	}

	if lost.count == 0 {
		return nil
	}

	slices.Sort(lost.places)
	return fmt.Errorf("the site has files that the release lacks, %d in all:\n  %s\n"+
		"Copy them into your folder, or name them in a line: writable PATH\nTo go on without them, pass --drop-files\n%w",
		lost.count, strings.Join(lost.places, "\n  "), ErrStopped)
}

// lostFiles takes names that end with NUL, and counts the names that a folder lacks.
type lostFiles struct {
	folder string
	rest   []byte
	count  int
	places []string // the first few, each cut after its first part that the folder lacks
}

func (l *lostFiles) Write(p []byte) (int, error) {
	const maxPlaces, maxName = 10, 1 << 16
	names := bytes.Split(append(l.rest, p...), []byte{0})
	l.rest = names[len(names)-1]
	if len(l.rest) > maxName {
		return 0, errors.New("a name is too long")
	}

	for _, raw := range names[:len(names)-1] {
		name := path.Clean("/" + string(raw))[1:]
		if exists(l.folder, name) {
			continue
		}

		for path.Dir(name) != "." && !exists(l.folder, path.Dir(name)) {
			name = path.Dir(name)
		}

		name = strings.ReplaceAll(host.Printable(name), "\n", "?")
		l.count++

		if len(l.places) < maxPlaces && !slices.Contains(l.places, name) {
			l.places = append(l.places, name)
		}
	}

	return len(p), nil
}
