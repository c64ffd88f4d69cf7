package config

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// proxyRows are the blocks of "drover proxy". This package only collects them: see Options.CheckProxy.
var proxyRows = keyword.Table[Builder]{
	parse.Row("proxy", "settings of drover proxy: see proxy-keywords.md", (*Builder).keepForProxy),
	parse.Row("pool", "NAME: servers of drover proxy", (*Builder).keepForProxy),
	parse.Row("site", "NAME...: host names of drover proxy, and the rules for their requests", (*Builder).keepForProxy),
}

func (b *Builder) keepForProxy(s *syntax.Statement) { b.proxy = append(b.proxy, *s) }

// A ProxyPart is what the proxy reads of a file.
type ProxyPart struct {
	Blocks []syntax.Statement
	Access []Access // the director's api_user and api_group, which count for the proxy too
}

// ReadProxy returns the proxy's part of a file. It does not look into the director's blocks, so it needs none of the
// files and users that they name. It does report unknown keywords beside them, which may be the proxy's, misspelt or
// left outside by a stray brace.
func ReadProxy(file string, o syntax.Options, parts []*Part) (*ProxyPart, []syntax.Finding, error) {
	statements, findings, err := syntax.Read(file, o)
	if err != nil {
		return nil, findings, err
	}

	inDrover := slices.Concat(proxyRows, proxyAccessRows, skipped(droverKeywords(parts)))
	droverRow := parse.Row("drover", "", func(b *Builder, s *syntax.Statement) {
		parse.MergedBlock(b, "drover", inDrover, s)
	})

	b := &Builder{Config: &Config{}}
	b.Findings = findings
	parse.Lines(b, "", slices.Insert(skipped(rootKeywords), 0, droverRow), statements)

	return &ProxyPart{b.proxy, b.Config.Drover.Access}, b.Findings, nil
}

var proxyAccessRows = keyword.Table[Builder]{parse.Row("api_user api_group", "", (*Builder).readProxyAccess)}

// readProxyAccess is readAccess with advice in place of errors, because the user may exist only on the director.
func (b *Builder) readProxyAccess(s *syntax.Statement) {
	before := len(b.Findings)
	b.readAccess(s)

	for i := before; i < len(b.Findings); i++ {
		b.Findings[i].Severity = syntax.Warning
		b.Findings[i].Advice = true
	}
}

// skipped returns a table that accepts the same keywords, and reads nothing.
func skipped(table keyword.Table[Builder]) keyword.Table[Builder] {
	table = slices.Clone(table)
	for i := range table {
		table[i].Status = keyword.Acted
		table[i].Read = func(*Builder, *keyword.Line) error { return nil }
	}

	return table
}

// only returns the rows with the given names, in the table's order.
func only(table keyword.Table[Builder], names ...string) (rows keyword.Table[Builder]) {
	for _, r := range table {
		if slices.Contains(names, r.Name) {
			rows = append(rows, r)
		}
	}

	return rows
}

// IsRootKeyword reports whether a keyword belongs to the top level. keepalived acts on those even inside drover { }.
func IsRootKeyword(word string) bool { return rootKeywords.Find(word) != nil }

// The keywords of a real server that work without a director. The other checks need its trackers and its data path.
var (
	poolSettings = only(realKeywords,
		"virtualhost", "delay_loop", "connect_timeout", "retry", "delay_before_retry", "warmup", "alpha", "log_all_failures")
	poolChecks = slices.DeleteFunc(slices.Clone(checkRows), func(r keyword.Row[Builder]) bool {
		return r.Name == "FILE_CHECK" || r.Name == "BFD_CHECK"
	})
	poolServerKeywords = slices.Concat(poolChecks, poolSettings)
)

// CheckKeywords returns the keywords that ReadChecks takes: the settings that checks inherit, and the checks.
func CheckKeywords() (settings, checks []string) { return poolSettings.Names(), poolChecks.Names() }

// ReadChecks builds the health checks of a server outside a virtual_server, as a real_server block does. pool has the
// settings of the block around the server, and server its own settings and checks. The address in addr is not valid if
// the server has a DNS name. global_defs and SSL have no effect on these checks.
func ReadChecks(pool, server []syntax.Statement, addr netip.AddrPort) ([]checker.Check, []syntax.Finding) {
	b := &Builder{Config: &Config{Global: defaultGlobal()}, securityErrors: map[string]error{}, real: &realBuild{}}
	parse.Lines(b, "real_server", poolSettings, pool)
	around := &virtualBuild{settings: b.real.settings}
	b.real = &realBuild{addr: addr}
	parse.Lines(b, "real_server", poolServerKeywords, server)

	var checks []checker.Check
	for _, c := range b.real.checks {
		if c.via != nil && *c.via {
			b.Findings = append(b.Findings, syntax.Finding{
				At:       c.at,
				Severity: syntax.Error,
				Keyword:  "check_via",
				Reason:   "a pool has no VIP: remove it",
			})
		} else if check, ok := b.finishCheck(c, b.real, around, addr); ok {
			checks = append(checks, check)
		}
	}

	return checks, b.Findings
}
