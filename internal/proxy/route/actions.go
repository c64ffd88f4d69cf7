package route

import (
	"cmp"
	"fmt"
	"net/textproto"
	"net/url"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// Actions are a rule's actions merged with its site's. Cache is nil if caching is off, and the rule's ErrorPages come
// before the site's.
type Actions struct {
	model.Actions
	Site  *Site
	Rule  *model.Rule // nil for the site's own actions
	Index int         // in Table.Actions
	// Key is the same for the actions of two tables if their site, conditions, pool and cache are. It is empty without a cache.
	Key string

	RedirectTo                  Template
	RequestEdits, ResponseEdits []Edit

	foldsPath bool // the rule ignores the case of paths
}

// An Edit is a compiled model.HeaderEdit.
type Edit struct {
	Op    model.HeaderOp
	Name  string // canonical
	Value Template

	OnSuccess bool
}

// Merge returns a rule's actions, completed by the site's.
func Merge(site, rule model.Actions) model.Actions {
	a := rule
	if a.Pool == "" && a.Redirect == nil && a.Answer == nil && a.Files == nil {
		a.Pool, a.Redirect, a.Answer, a.Files = site.Pool, site.Redirect, site.Answer, site.Files
	}
	a.ReplacePrefix = cmp.Or(rule.ReplacePrefix, site.ReplacePrefix)
	a.Locations = slices.Concat(rule.Locations, site.Locations)
	a.RequestHeaders = slices.Concat(site.RequestHeaders, rule.RequestHeaders)
	a.ResponseHeaders = slices.Concat(site.ResponseHeaders, rule.ResponseHeaders)
	a.ErrorPages = slices.Concat(rule.ErrorPages, site.ErrorPages)
	a.Timeout = cmp.Or(rule.Timeout, site.Timeout)
	a.Transfer = rule.Transfer.Or(site.Transfer)
	a.FastCGI = cmp.Or(rule.FastCGI, site.FastCGI)
	a.Compress = cmp.Or(rule.Compress, site.Compress)
	if a.Cache = cmp.Or(rule.Cache, site.Cache); a.Cache != nil && a.Cache.Off {
		a.Cache = nil
	}
	return a
}

func (t *Table) compileActions(s *Site, r *model.Rule, own model.Actions) (a *Actions, err error) {
	a = &Actions{Actions: Merge(s.Default, own), Site: s, Rule: r, Index: len(t.actions)}
	t.actions = append(t.actions, a)
	a.foldsPath = r != nil && slices.ContainsFunc(r.When, func(c model.Condition) bool { return c.On == model.Path && c.IgnoreCase })
	if a.Cache != nil {
		if a.Key = fmt.Sprint(s.Name, " ", a.Pool, " ", a.Cache.TTL); r != nil {
			a.Key += " " + Describe(r.When)
		}
	}
	if a.Redirect != nil {
		if a.RedirectTo, err = t.compileTemplate(a.Redirect.To); err != nil {
			return nil, err
		}
		a.RedirectTo.markLocation()
	}
	if a.RequestEdits, err = t.compileEdits(a.RequestHeaders); err != nil {
		return nil, err
	}
	a.ResponseEdits, err = t.compileEdits(a.ResponseHeaders)
	return a, err
}

func (t *Table) compileEdits(list []model.HeaderEdit) (edits []Edit, err error) {
	for _, e := range list {
		value, err := t.compileTemplate(e.Value)
		if err != nil {
			return nil, err
		}
		edits = append(edits, Edit{Op: e.Op, Name: textproto.CanonicalMIMEHeaderKey(e.Name), Value: value, OnSuccess: e.OnSuccess})
	}
	return edits, nil
}

func (t *Table) compileTemplate(text model.Template) (Template, error) {
	compiled, err := ParseTemplate(text)
	for _, p := range compiled.parts {
		if p.variable != "" {
			t.variables[p.variable] = true
		}
	}
	return compiled, err
}

// canonical redirects requests to a site's one origin.
type canonical struct {
	scheme, host string
	get, other   *Actions // 301 lets a client turn a POST into a GET, so other methods get 308
}

func (t *Table) compileCanonical(s *Site) (*canonical, error) {
	if s.Canonical == "" {
		return nil, nil
	}
	u, err := url.Parse(s.Canonical)
	if err != nil || u.Host == "" {
		return nil, fmt.Errorf("%q: expected an origin such as https://www.example.com", s.Canonical)
	}
	c := &canonical{scheme: u.Scheme, host: HostName(u.Host)}
	to := model.Template(strings.TrimSuffix(s.Canonical, "/") + "{uri}")
	if c.get, err = t.compileActions(s, nil, model.Actions{Redirect: &model.Redirect{To: to, Status: 301}}); err != nil {
		return nil, err
	}
	c.other, err = t.compileActions(s, nil, model.Actions{Redirect: &model.Redirect{To: to, Status: 308}})
	return c, err
}

// redirect returns the actions for a request to another origin, and otherwise nil. It ignores ports, which a forwarder in
// front of the proxy may change.
func (c *canonical) redirect(v *view) *Actions {
	switch {
	case c == nil || v.Scheme == c.scheme && v.host == c.host || v.path == "*":
		return nil
	case v.Method == "GET" || v.Method == "HEAD":
		return c.get
	}
	return c.other
}
