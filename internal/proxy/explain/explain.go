// Package explain reports what the proxy would do with a request, and which lines of the configuration decide that.
package explain

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/static"
)

// A Report says how a request is answered.
type Report struct {
	Listener string `json:"listener"`
	Site     *Block `json:"site,omitempty"` // its Match is the name that matched
	Path     string `json:"path,omitempty"` // as the rules see it
	// Reroutes are the paths and labels that the request got on its way. Path and Rules describe the last reroute.
	Reroutes []string `json:"reroutes,omitempty"`
	// Rules are the blocks that were tried. Only the last can have matched; if none has, the site's actions apply.
	Rules   []Rule   `json:"rules"`
	Guards  []Guard  `json:"guards"`
	Actions []string `json:"actions"` // as lines of the file

	Result     string   `json:"result"`           // in words
	Status     int      `json:"status,omitempty"` // if the proxy answers by itself, and the status is certain
	Location   string   `json:"location,omitempty"`
	Pool       string   `json:"pool,omitempty"`
	Servers    []string `json:"servers,omitempty"`
	ServerPath string   `json:"server_path,omitempty"`
	// NeedsClient is true if the result depends on the client's address, and the request has none.
	NeedsClient bool `json:"needs_client,omitempty"`
}

// A Block is a block of the configuration.
type Block struct {
	File  string `json:"file"`
	Line  int    `json:"line"`
	Match string `json:"match"`
}

// A Rule is a block that was tried for the actions.
type Rule struct {
	Block
	Matches bool   `json:"matches"`
	Failed  string `json:"failed,omitempty"` // the condition that does not hold
}

// A Guard is a block whose guards apply.
type Guard struct {
	Block
	Guards  []string `json:"guards"`
	Refuses bool     `json:"refuses"`
	Covers  string   `json:"covers,omitempty"` // the path that it covers, if the block does not match as it is written
}

func block(at syntax.Position, match string) Block { return Block{at.File, at.Line, match} }

// Request explains a request. If it names no listener, its scheme and port choose one. It returns
// an error if none fits.
func Request(c *model.Config, r route.Request) (*Report, error) {
	table, err := route.Compile(c)
	if err != nil {
		return nil, err
	}

	if r.Listener, err = chooseListener(c, table, &r); err != nil {
		return nil, err
	}

	report := &Report{Listener: r.Listener, Rules: []Rule{}, Guards: []Guard{}, Actions: []string{}}
	if site := table.Site(r.Listener, r.Host); site != nil {
		r.TCP = site.TCP
	}

	for to := report.pass(c, table, &r); to != nil; to = report.pass(c, table, &r) {
		uri := to.URI.Expand(&r)
		report.Reroutes = append(report.Reroutes, strings.TrimSpace(uri+" @"+to.Label))
		if len(report.Reroutes) > model.MaxReroutes {
			report.answer(http.StatusInternalServerError, "the reroutes form a loop")
			break
		} else if !r.Reroute(uri, to.Label) {
			report.answer(http.StatusBadRequest, "the new path is malformed, or has ..")
			break
		}
	}

	return report, nil
}

// pass explains one lookup. It returns where the request is rerouted, or nil if the report has its result.
func (p *Report) pass(c *model.Config, table *route.Table, r *route.Request) *route.Target {
	e := table.Explain(r)
	if e.Site == nil {
		p.answer(http.StatusNotFound, "no site on this address has the host "+route.HostName(r.Host))
		return nil
	}

	p.Site = new(block(e.Site.At, e.Host))
	p.Path = e.Path
	p.Rules = []Rule{}

	a := e.Actions
	e.BadPath = e.BadPath || !e.Rewrite(r)

	missing := !e.BadPath && a.TryFiles != nil && !e.TryFiles(r, static.Exists)
	file := ""
	if !missing {
		file = findFile(&e, r)
	}

	p.addSteps(&e, r.Client.IsValid())

	switch {
	case e.BadPath:
		p.answer(http.StatusBadRequest, "the path is malformed, or leaves the prefix of replace_prefix")
	case e.Forbidden && r.Client.IsValid(), slices.ContainsFunc(p.Guards, func(g Guard) bool { return g.Refuses }):
		p.answer(http.StatusForbidden, "a guard refuses the client")
		p.NeedsClient = false
	case missing && a.TryFiles.Else != nil:
		return &a.TriedElse
	case missing:
		p.answer(cmp.Or(a.TryFiles.Status, http.StatusNotFound), "try_files finds no file in "+a.TriedRoot)
	case a.Reroute != nil:
		return &a.RerouteTo
	default:
		p.addActions(c, &e, r, file)
	}

	return nil
}

// findFile returns the name of the local file that would answer, and adds its guards to e.
func findFile(e *route.Explanation, r *route.Request) string {
	if e.BadPath || e.Actions.Files == nil {
		return ""
	}

	file, err := static.Open(&e.Match, r)
	if err != nil {
		name, _ := route.CleanPath(e.Actions.ServerPath(r))
		return name
	}

	file.Close()
	e.Guards = append(e.Guards, file.Guards...)
	return file.Name
}

func (p *Report) answer(status int, reason string) {
	p.Status = status
	p.Result = fmt.Sprintf("%d %s: %s", status, http.StatusText(status), reason)
}

func (p *Report) addSteps(e *route.Explanation, hasClient bool) {
	bySource := func(r model.Rule) bool {
		return slices.ContainsFunc(r.When, func(c model.Condition) bool { return c.On == model.Source })
	}
	p.NeedsClient = p.NeedsClient || !hasClient && slices.ContainsFunc(e.Site.Rules, bySource)

	for _, step := range e.Rules {
		rule := Rule{Block: block(step.Rule.At, route.Describe(step.Rule.When)), Matches: step.Failed == nil}
		if step.Failed != nil {
			rule.Failed = route.Describe([]model.Condition{*step.Failed})
		}
		p.Rules = append(p.Rules, rule)
	}

	for _, step := range e.Guards {
		g := Guard{
			Block:   block(step.At, "site"),
			Guards:  proxyconf.DescribeGuards(step.Guards),
			Refuses: step.Refuses,
			Covers:  step.Reading,
		}

		if step.Rule != nil {
			g.Match = route.Describe(step.Rule.When)
		}

		if !hasClient {
			g.Refuses = slices.Contains(g.Guards, "deny all") && (step.Rule == nil || !bySource(*step.Rule))
			p.NeedsClient = p.NeedsClient || len(step.Guards.Allow)+len(step.Guards.Deny) > 0
		}

		if !slices.ContainsFunc(p.Guards, func(earlier Guard) bool { return earlier.Block == g.Block }) {
			p.Guards = append(p.Guards, g)
		}
	}
}

func (p *Report) addActions(c *model.Config, e *route.Explanation, r *route.Request, file string) {
	a := e.Actions
	if !e.Canonical {
		p.Actions = append(p.Actions, proxyconf.DescribeActions(&a.Actions)...)
	}

	switch {
	case a.Redirect != nil:
		p.Location = a.RedirectTo.Expand(r)
		p.answer(a.Redirect.Status, "to "+p.Location)

	case a.Answer != nil && a.Answer.Close:
		p.Result = "the connection is closed without a response"

	case a.Answer != nil:
		p.answer(a.Answer.Status, "a fixed response")

	case a.Files != nil:
		p.Result = "the file " + strings.TrimSuffix(a.Files.Root, "/") + file

	case a.Pool == "":
		p.answer(http.StatusNotFound, "no pool, redirect, status or files applies")

	default:
		p.Pool = a.Pool
		p.ServerPath = a.ServerPath(r)
		p.Result = "pool " + p.Pool + " gets " + p.ServerPath

		for i := range c.Pools {
			for _, s := range c.Pools[i].Servers {
				if c.Pools[i].Name == p.Pool {
					p.Servers = append(p.Servers, s.Address())
				}
			}

			if d := c.Pools[i].Discover; d != nil && c.Pools[i].Name == p.Pool {
				p.Servers = append(p.Servers, "(those of "+d.Settings.Source.Kind+")")
			}
		}
	}
}
