package route

import (
	"cmp"
	"fmt"
	"net/textproto"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// templates compiles the templates of one block, and keeps the first error.
type templates struct {
	table *Table
	site  *Site
	err   error
}

func (c *templates) text(text model.Template) Template {
	t, err := ParseTemplate(text)
	for _, p := range t.parts {
		c.table.variables[p.variable] = true
		if p.variable == "map" && c.site.maps[p.text] == nil {
			err = fmt.Errorf("{map.%s}: the site has no such map; a map can use only those above it", p.text)
		}
	}

	c.err = cmp.Or(c.err, err)
	return t
}

func (c *templates) texts(list []model.Template) (compiled []Template) {
	for _, text := range list {
		compiled = append(compiled, c.text(text))
	}
	return compiled
}

func (c *templates) uri(text model.Template) Template {
	t := c.text(text)
	t.context = inURL
	return t
}

func (c *templates) location(text model.Template) Template {
	t := c.uri(text)
	t.markLocation()
	return t
}

func (c *templates) target(t *model.Target) Target {
	if t == nil {
		return Target{}
	}
	return Target{c.uri(t.URI), cmp.Or(t.Label, model.Internal)}
}

func (c *templates) edits(list []model.HeaderEdit) (edits []Edit) {
	for _, e := range list {
		edits = append(edits, Edit{
			Op:        e.Op,
			Name:      textproto.CanonicalMIMEHeaderKey(e.Name),
			Spelling:  e.Name,
			Value:     c.text(e.Value),
			OnSuccess: e.OnSuccess,
		})
	}

	return edits
}

// compile fills in the templates of a.
func (c *templates) compile(a *Actions) {
	a.RewriteTo = c.uri(a.Rewrite)
	a.RerouteTo = c.target(a.Reroute)
	a.RequestEdits = c.edits(a.RequestHeaders)
	a.ResponseEdits = c.edits(a.ResponseHeaders)

	if a.Files != nil {
		a.NoIndexTo = c.uri(a.Files.NoIndex)
	}
	if a.Redirect != nil {
		a.RedirectTo = c.location(a.Redirect.To)
	}

	if a.Answer != nil && a.Answer.Expand {
		a.AnswerText = c.text(model.Template(a.Answer.Text))
		a.AnswerText.context = contextOf(a.Answer.ContentType)
	}

	for _, page := range a.ErrorPages {
		target := c.target(page.Reroute)
		if page.Redirect != "" {
			target.URI = c.location(page.Redirect)
		}
		a.ErrorTargets = append(a.ErrorTargets, target)
	}

	if a.TryFiles != nil {
		c.tryFiles(a)
	}

	if a.FastCGI != nil {
		for _, p := range a.FastCGI.Params {
			a.Params = append(a.Params, c.text(p.Value))
		}
	}

	if a.Cache != nil {
		c.cache(a)
	}
}

func (c *templates) cache(a *Actions) {
	a.CacheKey = c.text(a.Cache.Key)
	a.CacheBypass = c.texts(a.Cache.Bypass)

	for _, t := range c.texts(a.Cache.NoStore) {
		if c.site.NeedsResponse(t) {
			a.CacheNoStoreLate = append(a.CacheNoStoreLate, t)
		} else {
			a.CacheNoStore = append(a.CacheNoStore, t)
		}
	}
}

func (c *templates) tryFiles(a *Actions) {
	a.tried = c.texts(a.TryFiles.Names)
	a.TriedElse = c.target(a.TryFiles.Else)
	a.TriedRoot = a.TryFiles.Root

	for _, t := range a.tried {
		for i := range t.parts {
			if t.parts[i].variable == "path" { // a file's name has no escapes
				t.parts[i].variable = "clean_path"
			}
		}
	}

	if a.Files != nil {
		a.TriedRoot = cmp.Or(a.TriedRoot, a.Files.Root)
	}
	if a.FastCGI != nil {
		a.TriedRoot = cmp.Or(a.TriedRoot, a.FastCGI.Root)
	}

	if f := a.Site.Default.Files; f != nil {
		a.TriedRoot = cmp.Or(a.TriedRoot, f.Root)
	}
}

// checkAuth checks the template of a guard, which package forward compiles.
func (t *Table) checkAuth(s *Site, g *model.Guards) error {
	c := templates{table: t, site: s}
	if g.AuthRequest != nil {
		c.uri(g.AuthRequest.URI)
	}
	return c.err
}
