package config

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	who "github.com/drover-lvs/drover/internal/sys/script"
)

// warnFlawedScripts warns once about each program that is unlikely to run, such as a script with
// CRLF line ends. It skips the missing programs of vrrp_script and MISC_CHECK, which have warnings
// of their own.
func (b *Builder) warnFlawedScripts() {
	c := b.Config
	seen := map[string]bool{}
	check := func(s *syntax.Script, keyword string, mayBeMissing bool) {
		program := s.Command[0]
		if seen[keyword+program] || strings.HasPrefix(program, "<") {
			return
		}

		seen[keyword+program] = true

		if err := who.Check(program); err != nil && (!mayBeMissing || scriptExists(s)) {
			b.Findings = append(b.Findings, syntax.Finding{
				At:       s.At,
				Severity: syntax.Warning,
				Keyword:  keyword,
				Reason:   err.Error(),
				Advice:   true,
			})
		}
	}

	for _, s := range slices.Concat(c.Global.fifoScripts(), c.notifyScripts()) {
		check(s, "notify script", false)
	}

	for _, s := range c.Global.Process.scripts() {
		check(s, choose(s == c.Global.Process.Startup.Script, "startup_script", "shutdown_script"), false)
	}

	for _, s := range c.VRRP.Scripts {
		check(s.Script, "vrrp_script", true)
	}

	for i := range c.VirtualServers {
		for j := range c.VirtualServers[i].RealServers {
			r := &c.VirtualServers[i].RealServers[j]
			for k := range r.Checks {
				if m := r.Checks[k].Misc; m != nil {
					check(&syntax.Script{At: r.At, Command: m.Command}, "MISC_CHECK", true)
				}
			}
		}
	}
}
