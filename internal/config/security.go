package config

import (
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/sys/script"
)

// insecure returns the reason why enable_script_security forbids running a program as user, or nil if it may run.
func (b *Builder) insecure(program, user string) error {
	g := &b.Config.Global

	// A command that begins with "<" is a shell redirection, so there is no program file to check.
	if !g.ScriptSecurity || strings.HasPrefix(program, "<") {
		return nil
	}

	if user == "" {
		user = g.ScriptUser
	}

	key := user + " " + program // many servers use the same program
	reason, ok := b.securityErrors[key]
	if !ok {
		// A missing program is reported elsewhere.
		if err := script.Secure(program, user); errors.Is(err, script.ErrInsecure) {
			reason = err
		}
		b.securityErrors[key] = reason
	}

	return reason
}

// warnInsecure warns once about each notify, FIFO, startup or shutdown script that enable_script_security forbids.
func (b *Builder) warnInsecure() {
	warned := map[string]bool{}
	for _, s := range slices.Concat(b.Config.Global.fifoScripts(), b.Config.Global.Process.scripts(), b.Config.notifyScripts()) {
		if err := b.insecure(s.Command[0], s.User); err != nil && !warned[s.Command[0]] {
			warned[s.Command[0]] = true
			b.Warn(s.At, "enable_script_security", "%s will not be run: %v", s.Command[0], err)
		}
	}
}

func (g *Global) fifoScripts() (all []*syntax.Script) {
	for _, f := range []*FIFO{g.NotifyFIFO, g.LVSNotifyFIFO, g.VRRPNotifyFIFO} {
		if f != nil && f.Script != nil {
			all = append(all, f.Script)
		}
	}
	return all
}

func (p *Process) scripts() []*syntax.Script {
	return slices.DeleteFunc([]*syntax.Script{p.Startup.Script, p.Shutdown.Script}, func(s *syntax.Script) bool {
		return s == nil
	})
}

// notifyScripts returns the notify scripts of all virtual servers, real servers, VRRP instances and sync groups.
func (c *Config) notifyScripts() (all []*syntax.Script) {
	add := func(scripts ...*syntax.Script) {
		for _, s := range scripts {
			if s != nil {
				all = append(all, s)
			}
		}
	}

	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		add(v.QuorumUp, v.QuorumDown)
		for j := range v.RealServers {
			add(v.RealServers[j].NotifyUp, v.RealServers[j].NotifyDown)
		}
	}

	addNotify := func(n *vrrpconf.Notify) {
		add(n.Any, n.Master, n.Backup, n.Fault, n.Stop, n.Deleted, n.LowerPriority)
	}
	for i := range c.VRRP.Instances {
		addNotify(&c.VRRP.Instances[i].Notify)
	}

	for i := range c.VRRP.Groups {
		addNotify(&c.VRRP.Groups[i].Notify)
	}

	return all
}
