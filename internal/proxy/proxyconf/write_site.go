package proxyconf

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

func (p *printer) site(s *model.Site) {
	p.block("site", s.Hosts, func() {
		p.listeners(s)
		for _, c := range s.Certificates {
			p.lineIf(c.Auto, "certificate", "auto")
			p.lineIf(!c.Auto, "certificate", appendIf([]string{c.File}, c.KeyFile != "", c.KeyFile)...)
		}

		p.list("redirect", s.Canonical)
		for i := range s.Maps {
			p.valueMap(&s.Maps[i])
		}

		perClient := appendIf([]string{strconv.Itoa(s.MaxClientRequests)}, s.ClientZone != "", "zone", s.ClientZone)
		p.lineIf(s.MaxClientRequests != 0, "max_client_requests", perClient...)
		p.lineIf(s.Unlogged, "access_log", "off")
		p.guards(&s.Guards)
		p.actions(&s.Default)

		for i := range s.Rules {
			if r := &s.Rules[i]; len(r.When) > 0 {
				p.rule(r, r.When)
			} else {
				p.rule(r, []model.Condition{{On: model.Path, Patterns: []string{"*"}}})
			}
		}
	})
}

// rule adds one block for each condition, each inside the one before.
func (p *printer) rule(r *model.Rule, when []model.Condition) {
	if len(when) == 0 {
		p.guards(&r.Guards)
		p.actions(&r.Actions)
		return
	}

	c := when[0]
	values := slices.Concat(appendIf(nil, c.Name != "", c.Name), c.Patterns, networkWords(c.Networks))
	words := appendIf(appendIf(nil, c.Not, "not"), c.IgnoreCase, "ignore_case")
	words = appendIf(words, slices.ContainsFunc(values, func(v string) bool { return slices.Contains(modifiers, v) }), "--")
	p.block(c.Keyword(), append(words, values...), func() { p.rule(r, when[1:]) })
}

func networkWords(list []netip.Prefix) []string {
	if slices.Equal(list, everyone) {
		return []string{"all"}
	}
	return route.NetworkWords(list)
}

// DescribeGuards returns guards as the lines of a file.
func DescribeGuards(g *model.Guards) []string {
	return lines(func(p *printer) { p.guards(withoutUsers(*g)) })
}

// DescribeActions returns actions as the lines of a file.
func DescribeActions(a *model.Actions) []string { return lines(func(p *printer) { p.actions(a) }) }

func lines(fill func(*printer)) []string {
	p := &printer{}
	fill(p)
	return strings.FieldsFunc(string(p.out), func(c rune) bool { return c == '\n' })
}

func (p *printer) guards(g *model.Guards) {
	p.list("allow", networkWords(g.Allow)...)
	p.list("deny", networkWords(g.Deny)...)

	if l := g.Limit; l != nil {
		period := formatDuration(l.Per)
		if period[0] == '1' && period[1] > '9' {
			period = period[1:]
		}
		words := appendIf([]string{fmt.Sprintf("%d/%s", l.Requests, period)}, l.Burst != 0, "burst", strconv.Itoa(l.Burst))
		words = appendIf(words, l.Queue != 0, "queue", strconv.Itoa(l.Queue))
		words = appendIf(words, l.Zone != "", "zone", l.Zone)
		p.line("limit", appendIf(words, l.Once, "once")...)
	}

	p.lineIf(g.MaxBody != 0, "max_body", FormatSize(g.MaxBody))
	p.auth(g)
	p.lineIf(g.Exclusive, "exclusive")
}

func (p *printer) actions(a *model.Actions) {
	p.answer(a)
	p.files(a)
	p.reroutes(a)

	if r := a.ReplacePrefix; r != nil {
		p.line("replace_prefix", appendIf([]string{r.From, r.To}, r.OneWay, "keep_location")...)
	}

	for _, r := range a.Locations {
		p.line("replace_location", r.From, r.To)
	}

	p.edits("request_header", a.RequestHeaders)
	p.edits("header", a.ResponseHeaders)

	for i := range a.ErrorPages {
		p.errorPage(&a.ErrorPages[i])
	}

	p.duration("timeout", a.Timeout, 0)
	p.transfer(&a.Transfer)
	p.cache(a.Cache)
	p.list("charset", a.Charset)

	if a.Compress != nil {
		p.line("compress", appendIf(nil, !*a.Compress, "off")...)
	}
}

func (p *printer) answer(a *model.Actions) {
	p.list("pool", a.Pool)
	if r := a.Redirect; r != nil {
		p.line("redirect", appendIf([]string{string(r.To), strconv.Itoa(r.Status)}, isOrigin(string(r.To)), "exact")...)
	}

	if fixed := a.Answer; fixed != nil && fixed.Close {
		p.line("close")
	} else if fixed != nil {
		words := appendIf([]string{strconv.Itoa(fixed.Status)}, fixed.File != "", fixed.File)
		words = appendIf(words, fixed.Text != "" && !fixed.Expand, "text", fixed.Text)
		words = appendIf(words, fixed.Expand, "template", fixed.Text)
		p.line("status", appendIf(words, fixed.ContentType != "", "type", fixed.ContentType)...)
	}
}

func (p *printer) edits(keyword string, list []model.HeaderEdit) {
	for _, e := range list {
		words := appendIf([]string{e.Name, string(e.Value)}, e.OnSuccess, "on_success")
		p.lineIf(e.Op == model.Set, keyword, words...)
		p.lineIf(e.Op == model.Add, "add_"+keyword, words...)
		p.lineIf(e.Op == model.Remove, "remove_"+keyword, e.Name)
	}
}
