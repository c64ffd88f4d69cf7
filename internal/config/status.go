package config

import (
	"os/exec"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// The exit statuses of keepalived -t.
const (
	StatusFine       = 0
	StatusUnreadable = 4
	StatusFindings   = 5
	StatusInsecure   = 6
)

// ExitStatus returns what keepalived -t would exit with for a readable configuration: 6 if it runs scripts without
// enable_script_security, or else 5 for any error, any warning that keepalived has too, or a misread value. With
// strict, every finding gives 5.
func ExitStatus(c *Config, findings []syntax.Finding, strict bool) int {
	if c.lacksInterface { // keepalived stops there, before it looks at the scripts of VRRP
		c = &Config{Global: c.Global, VirtualServers: c.VirtualServers}
	}
	if !c.Global.ScriptSecurity && c.runsScripts() {
		return StatusInsecure
	}

	for _, f := range findings {
		failsInKeepalived := f.Severity > syntax.Note && !f.Missing && !f.Advice
		if failsInKeepalived || f.Misread || strict {
			return StatusFindings
		}
	}

	return StatusFine
}

// runsScripts reports whether the configuration runs any existing program, not counting FIFO scripts.
func (c *Config) runsScripts() bool {
	for i := range c.VirtualServers {
		for j := range c.VirtualServers[i].RealServers {
			for _, check := range c.VirtualServers[i].RealServers[j].Checks {
				if check.Misc != nil && scriptExists(&syntax.Script{Command: check.Misc.Command}) {
					return true
				}
			}
		}
	}

	return slices.ContainsFunc(c.notifyScripts(), scriptExists) ||
		len(c.VRRP.Instances) > 0 && slices.ContainsFunc(c.VRRP.Scripts, func(s vrrpconf.TrackScript) bool {
			return scriptExists(s.Script)
		})
}

func scriptExists(s *syntax.Script) bool {
	if s == nil {
		return false
	}
	_, err := exec.LookPath(s.Command[0])
	return err == nil
}
