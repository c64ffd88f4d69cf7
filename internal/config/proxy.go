package config

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// proxyRows are the blocks of "drover proxy". This package only collects them: see Options.CheckProxy.
var proxyRows = []row{
	{"proxy", Acted, "settings of drover proxy: see proxy-keywords.md", (*Builder).keepForProxy},
	{"pool", Acted, "NAME: servers of drover proxy", (*Builder).keepForProxy},
	{"site", Acted, "NAME...: host names of drover proxy, and the rules for their requests", (*Builder).keepForProxy},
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
	b := &Builder{Report: syntax.Report{Findings: findings}, Config: &Config{}}
	access := []row{{"api_user api_group", Acted, "", func(b *Builder, s *syntax.Statement) {
		before := len(b.Findings)
		b.readAccess(s)
		for i := before; i < len(b.Findings); i++ { // the user may exist only on the director
			b.Findings[i].Severity, b.Findings[i].Advice = syntax.Warning, true
		}
	}}}
	inDrover := &blockKind{name: "drover", rows: slices.Concat(proxyRows, access, skipped(droverBlock(parts, unread).rows))}
	b.walk(&blockKind{rows: append([]row{{"drover", Acted, "", opens(inDrover)}}, skipped(rootBlock.rows)...)}, statements)
	return &ProxyPart{b.proxy, b.Config.Drover.Access}, b.Findings, nil
}

// skipped returns rows that accept the same keywords, and read nothing.
func skipped(rows []row) (same []row) {
	for _, r := range rows {
		same = append(same, row{names: r.names, status: Acted})
	}
	return same
}

// IsRootKeyword reports whether a keyword belongs to the top level. keepalived acts on those even inside drover { }.
func IsRootKeyword(keyword string) bool { return rootBlock.find(keyword) != nil }

// The keywords of a real server that work without a director. The other checks need its trackers and its data path.
var (
	poolSettings = &blockKind{name: "real_server", rows: slices.DeleteFunc(slices.Clone(realBlock.rows), func(r row) bool {
		return !slices.Contains([]string{
			"virtualhost", "delay_loop", "connect_timeout", "retry", "delay_before_retry", "warmup", "alpha", "log_all_failures",
		}, r.names)
	})}
	poolChecks = &blockKind{name: "real_server", more: []*blockKind{poolSettings}, rows: slices.DeleteFunc(slices.Clone(checkRows), func(r row) bool {
		return r.names == "FILE_CHECK" || r.names == "BFD_CHECK"
	})}
)

// CheckKeywords returns the keywords that ReadChecks takes: the settings that checks inherit, and the checks.
func CheckKeywords() (settings, checks []string) {
	for _, r := range poolSettings.rows {
		settings = append(settings, r.names)
	}
	for _, r := range poolChecks.rows {
		checks = append(checks, r.names)
	}
	return settings, checks
}

// ReadChecks builds the health checks of a server outside a virtual_server, as a real_server block does. pool has the
// settings of the block around the server, and server its own settings and checks. The address in addr is not valid if
// the server has a DNS name. global_defs and SSL have no effect on these checks.
func ReadChecks(pool, server []syntax.Statement, addr netip.AddrPort) ([]checker.Check, []syntax.Finding) {
	b := &Builder{Config: &Config{Global: defaultGlobal()}, secured: map[string]error{}, real: &realBuild{}}
	b.walk(poolSettings, pool)
	around := &virtualBuild{settings: b.real.settings}
	b.real = &realBuild{addr: addr}
	b.walk(poolChecks, server)
	var checks []checker.Check
	for _, c := range b.real.checks {
		if c.via != nil && *c.via {
			b.Findings = append(b.Findings, syntax.Finding{At: c.at, Severity: syntax.Error, Keyword: "check_via", Reason: "a pool has no VIP: remove it"})
		} else if check, ok := b.finishCheck(c, b.real, around, addr); ok {
			checks = append(checks, check)
		}
	}
	return checks, b.Findings
}
