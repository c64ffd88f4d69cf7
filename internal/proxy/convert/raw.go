package convert

import (
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// keepMeaning makes a rule mean only what its source says: its conditions get no second meaning, and its URLs and JSON
// take values as they are. Rules may share what they point to, so it changes copies.
func keepMeaning(r *model.Rule, site route.Scope) {
	r.When = slices.Clone(r.When)
	for i := range r.When {
		r.When[i] = route.QuoteCondition(r.When[i])
	}

	scope := site.In(r.When)
	a := &r.Actions
	a.Rewrite = scope.RawURL(a.Rewrite)
	a.Reroute = rawTarget(scope, a.Reroute)

	if a.Redirect != nil {
		a.Redirect = &model.Redirect{To: scope.RawURL(a.Redirect.To), Status: a.Redirect.Status}
	}

	if a.TryFiles != nil {
		a.TryFiles = new(*a.TryFiles)
		a.TryFiles.Else = rawTarget(scope, a.TryFiles.Else)
	}

	if a.Files != nil {
		a.Files = new(*a.Files)
		a.Files.NoIndex = scope.RawURL(a.Files.NoIndex)
	}

	if a.Answer != nil && a.Answer.Expand {
		a.Answer = new(*a.Answer)
		a.Answer.Text = string(scope.RawJSON(model.Template(a.Answer.Text), a.Answer.ContentType))
	}

	a.ErrorPages = slices.Clone(a.ErrorPages)
	for i := range a.ErrorPages {
		page := &a.ErrorPages[i]
		page.Redirect = scope.RawURL(page.Redirect)
		page.Reroute = rawTarget(scope, page.Reroute)
	}
}

func rawTarget(scope route.Scope, t *model.Target) *model.Target {
	if t == nil {
		return nil
	}
	return &model.Target{URI: scope.RawURL(t.URI), Label: t.Label}
}
