package deploy

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// goLiveCommand ends the hold of a restored site.
const goLiveCommand = "drover deploy apply --go-live"

// PrepareRestore plans to build a site on bare machines, from its backups.
func PrepareRestore(ctx context.Context, d *host.Dialer, s site.Site, q recipe.Restore, o Options) (*Run, error) {
	q.From = cmp.Or(q.From, s.BackupCopy)
	if err := checkRestorable(s, q); err != nil {
		return &Run{Site: s}, err
	}

	o.restore = &q
	r, err := Prepare(ctx, d, s, o)
	r.Summary = "The site is restored"

	return r, err
}

func checkRestorable(s site.Site, q recipe.Restore) error {
	switch {
	case s.App == site.None:
		return errors.New("the app none has no data: run drover deploy apply")
	case s.App == site.Existing:
		return errors.New("the backups of the app existing lack its virtual hosts and packages:\nsee docs/guide/lamp.md#bring-back-a-lost-site")
	case s.Backups != "":
		return errors.New("the restored site would write to " + s.Backups + ", and prune it.\n" +
			"Delete the line backups, and name that place with --from")
	case q.From == "":
		return errors.New("the site's file has no line copy: name the place of the backups with --from")
	}

	return nil
}

// restored returns what an earlier run has restored, or nil.
func (r *Run) restored() *survey.Restored {
	for _, c := range r.contacts {
		if c.facts.Restored != nil {
			return c.facts.Restored
		}
	}

	return nil
}

// checkHold adds the findings that keep an apply and a restore from each other's machines. It then sets the facts as the
// plan must see them.
func (r *Run) checkHold(o Options) {
	earlier := r.restored()
	hasNoData := r.Facts.OnHold() && r.applied() == nil && earlier == nil

	switch {
	case o.restore != nil:
		r.checkBare(*o.restore, earlier)
	case hasNoData:
		r.Findings = append(r.Findings, stop("", "restore", "A restore has not ended: run drover deploy restore again."))
	}

	r.goesLive = o.GoLive && r.Facts.OnHold()
	onHold := !o.GoLive && (o.restore != nil || r.Facts.OnHold())
	for name, f := range r.Facts {
		f.OnHold = onHold
		if o.restore != nil && earlier == nil && name == recipe.Restorer(r.Site).Name {
			f.Restored = new(survey.Restored)
		}

		r.Facts[name] = f
	}
}

// checkBare adds a finding for each machine that has a site, unless that is the unfinished work of the same restore.
func (r *Run) checkBare(q recipe.Restore, earlier *survey.Restored) {
	for _, c := range r.contacts {
		f := c.facts
		switch {
		case f.Applied != nil && f.OnHold:
			r.Findings = append(r.Findings, stop(c.Name, "restore", "it has a restored site. To prove that, run: drover deploy apply. To restore again, reinstall it."))
		case f.Applied != nil || f.Removed || !f.OnHold && (f.Pending != nil || f.Drover.Member):
			r.Findings = append(r.Findings, stop(c.Name, "restore", "it has a site, and a restore needs bare machines. For a site that runs, see docs/guide/backups.md#restore."))
		}
	}

	if earlier != nil && earlier.Request != q.Flags() && !r.stopped() {
		r.Findings = append(r.Findings, stop("", "restore", "The machines have the data of another restore. Go on with %s, or reinstall them.", earlier.Request))
	}
}

// planRestore puts the phases that fetch the data before the others, unless an earlier run has done that.
func (r *Run) planRestore(q recipe.Restore) {
	if r.restored() != nil {
		return
	}

	install, build := r.work[:1], r.work[1:]
	r.fetch = slices.Concat(install, recipe.RestoreData(r.Site, r.Facts, q))

	isEarlier := func(p plan.Phase) bool {
		return slices.ContainsFunc(r.fetch, func(first plan.Phase) bool { return first.Title == p.Title })
	}
	r.work = slices.Concat(r.fetch, slices.DeleteFunc(slices.Clone(build), isEarlier))
}

// fetchData restores the data, and plans the rest anew: only the data shows which releases the site has.
func (r *Run) fetchData(ctx context.Context) error {
	if err := r.engine.Run(ctx, r.fetch); err != nil {
		return err
	}

	if err := look(ctx, r.contacts); err != nil {
		return err
	}

	r.Facts = factsOf(r.contacts)
	r.Closing = r.addresses()

	return r.makePlan(nil, nil)
}
