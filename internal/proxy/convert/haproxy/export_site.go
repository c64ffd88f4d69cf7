package haproxy

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A block is a rule with its site's actions merged in. The last block of a site has no conditions,
// and the site's guards.
type block struct {
	model.Rule
	site *model.Site
	id   int
}

// chosen returns the test for the requests that the block answers.
func (b *block) chosen() string { return fmt.Sprintf("{ var(txn.rule) -m int %d }", b.id) }

func (e *exporter) addBlocks(s *model.Site) {
	for _, r := range append(slices.Clone(s.Rules), model.Rule{At: s.At, Guards: s.Guards}) {
		// No request of HAProxy has a label, and each keyword that gives one is reported.
		if slices.ContainsFunc(r.When, func(c model.Condition) bool { return c.On == model.Label && !c.Not }) {
			continue
		}

		r.When = slices.DeleteFunc(slices.Clone(r.When), func(c model.Condition) bool { return c.On == model.Label })
		r.Actions = route.Merge(s.Default, r.Actions)
		e.blocks++

		b := &block{r, s, e.blocks}
		e.reduce(b)
		e.siteBlocks[s] = append(e.siteBlocks[s], b)
		e.poolBlocks[b.Actions.Pool] = append(e.poolBlocks[b.Actions.Pool], b)
	}
}

// readRequest stores what the rules test and the templates use, before any rule changes it. txn.loose is the path as
// servers on Windows, in Java or in PHP may read it. HAProxy can't resolve dot segments, so it refuses them.
const readRequest = `http-request del-header '[^A-Za-z0-9-]' -m reg
http-request del-header Proxy
http-request set-var(txn.http_host) req.fhdr(host)
http-request set-var(txn.host) 'req.fhdr(host),lower,regsub("\.*(:[0-9]*)?$","")'
http-request set-var(txn.uri) pathq
http-request set-var(txn.raw_path) path
http-request set-var(txn.query) query
http-request set-var(txn.path) 'path,url_dec,regsub(/+,/,g)'
http-request set-var(txn.loose) 'var(txn.path),regsub("\x5c",/,g),regsub(";[^/]*","",g),regsub(/+,/,g)'
http-request deny deny_status 400 if !{ var(txn.path) -m found } || { path -m sub -i %00 '#' } || { var(txn.loose) -m reg '/\.\.?(/|$)' }
http-request set-var(txn.loose) 'var(txn.loose),regsub("\.php/.*",.php,i)'
http-request set-var(txn.scheme) ssl_fc,iif(https,http)
http-request set-var(txn.forwarded_for) src`

func (e *exporter) frontend(l model.Listener, sites []*model.Site) {
	if !e.bind(l, sites) {
		return
	}

	for line := range strings.Lines(readRequest) {
		e.line("%s", line)
	}

	e.trust()
	e.chooseSite(sites)

	var blocks []*block
	for _, s := range sites {
		blocks = append(blocks, e.siteBlocks[s]...)
	}

	e.keepVariables(blocks)
	for i, s := range sites {
		e.line("# site %s", strings.Join(s.Hosts, " "))
		e.site(fmt.Sprintf("{ var(txn.site) -m int %d }", i+1), e.siteBlocks[s])
	}

	e.line("# the actions of each rule")
	e.line("http-request set-header X-Forwarded-For %%[var(txn.forwarded_for)]")
	e.line("http-request set-header X-Forwarded-Proto %%[var(txn.scheme)]")
	e.line("http-request set-header X-Forwarded-Host %%[var(txn.http_host)] unless { req.fhdr(x-forwarded-host) -m found }")

	for _, b := range blocks {
		e.actions(b)
	}

	for _, b := range blocks {
		if b.Actions.Pool != "" {
			e.line("use_backend %s if %s", b.Actions.Pool, b.chosen())
		}
	}
}

// trust removes the forwarded headers of all peers but the trusted proxies.
func (e *exporter) trust() {
	unless := ""
	if e.TrustedProxies != nil {
		unless = "unless " + e.source(e.TrustedProxies)
	}

	e.line("http-request del-header x-forwarded- -m beg %s", unless)
	e.line("http-request del-header Forwarded %s", unless)
	e.line("http-request del-header X-Real-IP %s", unless)

	if unless == "" {
		return
	}

	e.line("http-request set-var(txn.scheme) req.hdr(x-forwarded-proto),lower if { req.hdr(x-forwarded-proto,-1) -i http https }")
	e.line("http-request set-var-fmt(txn.forwarded_for) '%%[req.fhdr(x-forwarded-for)], %%[src]' if { req.fhdr(x-forwarded-for) -m found }")

	for i := 1; i <= 4; i++ {
		e.line("http-request set-src req.hdr_ip(x-forwarded-for,-%d) if %s", i, e.source(e.TrustedProxies))
	}

	e.line("http-request deny if %s { req.hdr_cnt(x-forwarded-for) gt 4 }", e.source(e.TrustedProxies))
}

// chooseSite tries exact names, then *.suffix from the longest, then other globs, and then *.
func (e *exporter) chooseSite(sites []*model.Site) {
	type name struct {
		glob       string
		site, rank int
	}

	var names []name
	for i, s := range sites {
		for _, glob := range s.Hosts {
			n := name{glob, i + 1, 0}
			suffix := strings.TrimPrefix(glob, "*.")
			if glob == "*" {
				n.rank = 1
			} else if suffix == route.QuoteGlob(suffix) && suffix == glob {
				n.rank = -1000
			} else if suffix == route.QuoteGlob(suffix) {
				n.rank = -len(glob)
			}

			names = append(names, n)
		}
	}

	slices.SortStableFunc(names, func(a, b name) int { return a.rank - b.rank })

	for _, n := range names {
		test := ""
		if n.glob != "*" {
			test = match("var(txn.host)", []string{n.glob}, false)
		}
		e.line("http-request set-var(txn.site) int(%d) if !{ var(txn.site) -m found } %s", n.site, test)
	}

	e.line("http-request return status 404 if !{ var(txn.site) -m found }")
}

// choose stores the first block that matches, with one reading.
func (e *exporter) choose(in string, blocks []*block, r reading) {
	for _, b := range blocks {
		e.line("http-request set-var(%s) int(%d) if %s !{ var(%[1]s) -m found } %[4]s",
			r.rule(), b.id, in, e.tests(b.When, r))
	}
}

// ruleBy has the variable for the first block that matches, by the variable of the path.
var ruleBy = map[string]string{"txn.path": "txn.rule", "txn.loose": "txn.loose_rule"}

// site picks the first block that matches, and adds the guards of all blocks.
func (e *exporter) site(in string, blocks []*block) {
	e.reportGaps(blocks[0], "the export logs all sites alike", gap{"access_log", blocks[0].site.Unlogged})

	e.choose(in, blocks, reading{path: "txn.path"})
	if slices.ContainsFunc(blocks, func(b *block) bool { return b.Guards.Exclusive }) {
		e.choose(in, blocks, reading{path: "txn.loose"})
	}
	if slices.ContainsFunc(blocks, func(b *block) bool { return b.Guards.Exclusive && b.demandsHost() }) {
		e.choose(in, blocks, reading{path: "txn.path", bareHost: true})
		e.choose(in, blocks, reading{path: "txn.loose", bareHost: true})
	}

	counters := 0

	for _, b := range blocks {
		for _, when := range e.guarded(b) {
			if b.Guards.Allow != nil {
				e.line("http-request deny if %s %s", both(in, when), "!"+e.source(b.Guards.Allow))
			}
			if b.Guards.Deny != nil {
				e.line("http-request deny if %s %s", both(in, when), e.source(b.Guards.Deny))
			}
		}
	}

	var raised string
	for _, b := range blocks {
		if b.Guards.Limit != nil {
			e.limit(b, in, counters)
			counters++
		}

		if b.Guards.MaxBody > 0 {
			e.maxBody(b, in, raised)
			raised = "!{ var(txn.own_limit) -m found }"
		}
	}

	if u, err := url.Parse(blocks[0].site.Canonical); err == nil && u.Host != "" {
		u.Host = route.ASCIIHost(u.Host)
		to := quote(format(route.QuoteTemplate(strings.TrimSuffix(u.String(), "/")) + "{uri}"))
		for _, other := range []string{"!{ var(txn.scheme) -m str " + u.Scheme + " }", "!" + match("var(txn.host)", []string{route.HostName(u.Host)}, false)} {
			e.line("http-request redirect location %s code 301 if %s %s METH_GET", to, in, other)
			e.line("http-request redirect location %s code 308 if %s %s", to, in, other)
		}
	}
}

func both(a, b string) string { return strings.TrimSpace(a + " " + b) }

// window returns a limit as a number of requests in a sliding period.
func window(l *model.Limit) (int, time.Duration) {
	burst := cmp.Or(l.Burst, l.Requests) + l.Queue
	return burst, time.Duration(float64(l.Per) * float64(burst) / float64(l.Requests))
}

func (e *exporter) limit(b *block, in string, counter int) {
	var key any = b.Guards.Limit
	if b.Guards.Limit.Zone != "" {
		key = *b.Guards.Limit
	}

	if _, ok := e.tableOf[key]; !ok {
		e.tableOf[key] = len(e.tables)
		e.tables = append(e.tables, b.Guards.Limit)
	}

	most, _ := window(b.Guards.Limit)
	for _, when := range e.guarded(b) {
		if counter > 2 {
			e.lacks(b.At, "limit", "HAProxy counts three limits in a site; the requests of this one get 403")
			e.line("http-request deny if %s", both(in, when))
			continue
		}

		e.line("http-request track-sc%d src table limit:%d if %s", counter, e.tableOf[key], both(in, when))
		e.line("http-request deny deny_status 429 if %s { sc_http_req_rate(%d) gt %d }", both(in, when), counter, most)
	}
}

// maxBody adds a body limit. A rule's limit replaces the site's limit, which comes last. raised is the test that
// exempts a request with a rule's limit from the site's limit.
func (e *exporter) maxBody(b *block, in, raised string) {
	e.lacks(b.At, "max_body", "HAProxy can't count a body, so a request with a body of unknown length gets 411")

	for _, when := range e.guarded(b) {
		when = both(in, when)
		if len(b.When) == 0 {
			when = both(when, raised)
		}

		e.line("http-request deny deny_status 413 if %s { req.hdr_val(content-length) gt %d }", when, b.Guards.MaxBody)
		e.line("http-request return status 411 if %s { req.hdr(transfer-encoding) -m found }", when)
		e.line("http-request return status 411 if %s { req.ver 2.0 } !METH_GET !METH_OPTIONS !{ req.hdr(content-length) -m found }", when)
	}

	if len(b.When) > 0 {
		e.line("http-request set-var(txn.own_limit) int(1) if %s %s %s",
			in, e.own(b, b.When, reading{path: "txn.path"}), e.own(b, b.When, reading{path: "txn.loose"}))
	}
}
