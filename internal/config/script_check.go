package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	who "github.com/drover-lvs/drover/internal/sys/script"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// warnFlawedScripts warns once about each program that is unlikely to run, such as a script with CRLF line ends. It skips the
// missing programs of vrrp_script and MISC_CHECK, which have warnings of their own.
func (b *Builder) warnFlawedScripts() {
	c, seen := b.Config, map[string]bool{}
	check := func(s *syntax.Script, keyword string, mayBeMissing bool) {
		program := s.Command[0]
		if seen[keyword+program] || strings.HasPrefix(program, "<") {
			return
		}
		seen[keyword+program] = true
		if err := who.Check(program); err != nil && (!mayBeMissing || scriptExists(s)) {
			b.Findings = append(b.Findings, syntax.Finding{At: s.At, Severity: syntax.Warning, Keyword: keyword, Reason: err.Error(), Advice: true})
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

// leaveOutScript records that a tracked vrrp_script is ignored, so that the status says so: its instances would keep their
// VIPs whatever happens to the service that it checks. insecure is the reason, or nil if the program can't be run.
func (b *Builder) leaveOutScript(s *TrackScript, insecure error) {
	reason := fmt.Sprintf("vrrp_script %s: %v", s.Name, cmp.Or(insecure, who.Check(s.Script.Command[0])))
	b.LeftOut = append(b.LeftOut, parse.LeftOut{Finding: syntax.Finding{At: s.At, Severity: syntax.Warning, Keyword: "vrrp_script", Reason: charset.Readable(reason)}})
}
