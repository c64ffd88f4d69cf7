package route

import (
	"cmp"
	"errors"
	"fmt"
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
	// Key is the same for the actions of two tables if their site, conditions, pool and cache are.
	// It is empty without a cache.
	Key string

	RedirectTo, RewriteTo, AnswerText Template
	RerouteTo, TriedElse              Target
	NoIndexTo                         Template
	TriedRoot                         string   // the folder of TryFiles
	ErrorTargets                      []Target // for each of ErrorPages: its Reroute, or its Redirect as the URI
	RequestEdits, ResponseEdits       []Edit
	Params                            []Template // the values of FastCGI.Params
	CacheKey                          Template
	CacheBypass, CacheNoStore         []Template
	CacheNoStoreLate                  []Template // the part of Cache.NoStore that needs the response

	Script *FastCGI // nil unless the actions run scripts

	tried     []Template
	foldsPath bool // the rule ignores the case of paths
}

// An Edit is a compiled model.HeaderEdit.
type Edit struct {
	Op       model.HeaderOp
	Name     string // canonical
	Spelling string // as the file has it
	Value    Template

	OnSuccess bool
}

// Merge returns a rule's actions, completed by the site's.
func Merge(site, rule model.Actions) model.Actions {
	a := rule
	if !rule.Answers() {
		a.Pool = site.Pool
		a.Redirect = site.Redirect
		a.Answer = site.Answer
		a.Files = site.Files
		a.Reroute = site.Reroute
		a.TryFiles = cmp.Or(rule.TryFiles, site.TryFiles)
	}

	if rule.Rewrite == "" && rule.Redirect == nil && rule.Answer == nil && rule.Reroute == nil {
		a.Rewrite = site.Rewrite
		a.RewriteForServer = site.RewriteForServer
	}

	a.AccelRedirect = cmp.Or(rule.AccelRedirect, site.AccelRedirect)
	a.AccelIgnore = slices.Concat(site.AccelIgnore, rule.AccelIgnore)
	a.ReplacePrefix = cmp.Or(rule.ReplacePrefix, site.ReplacePrefix)
	a.Locations = slices.Concat(rule.Locations, site.Locations)
	a.RequestHeaders = slices.Concat(site.RequestHeaders, rule.RequestHeaders)
	a.ResponseHeaders = slices.Concat(site.ResponseHeaders, rule.ResponseHeaders)
	a.ErrorPages = slices.Concat(rule.ErrorPages, site.ErrorPages)
	a.Timeout = cmp.Or(rule.Timeout, site.Timeout)
	a.Transfer = rule.Transfer.Or(site.Transfer)
	a.FastCGI = cmp.Or(rule.FastCGI, site.FastCGI)
	a.Charset = cmp.Or(rule.Charset, site.Charset)
	a.Compress = cmp.Or(rule.Compress, site.Compress)
	a.Cache = cmp.Or(rule.Cache, site.Cache)
	if a.Cache != nil && a.Cache.Off {
		a.Cache = nil
	}

	return a
}

func (t *Table) compileActions(s *Site, r *model.Rule, own model.Actions) (a *Actions, err error) {
	a = &Actions{Actions: Merge(s.Default, own), Site: s, Rule: r, Index: len(t.actions)}
	t.actions = append(t.actions, a)
	a.foldsPath = r != nil &&
		slices.ContainsFunc(r.When, func(c model.Condition) bool { return c.On == model.Path && c.IgnoreCase })

	if a.Cache != nil {
		a.Key = fmt.Sprint(s.Name, " ", a.Pool, " ", *a.Cache)
		if r != nil {
			a.Key += " " + Describe(r.When)
		}
	}

	c := templates{table: t, site: s}
	c.compile(a)

	if c.err == nil && a.TryFiles != nil && a.TriedRoot == "" {
		return nil, errors.New(`try_files has no folder: add "in FOLDER", or files`)
	}

	return a, c.err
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

// redirect returns the actions for a request to another origin, and otherwise nil. It ignores
// ports, which a forwarder in front of the proxy may change.
func (c *canonical) redirect(v *view) *Actions {
	switch {
	case c == nil || v.Scheme == c.scheme && v.host == c.host || v.path == "*":
		return nil
	case v.Method == "GET" || v.Method == "HEAD":
		return c.get
	}

	return c.other
}
