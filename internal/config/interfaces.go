package config

import (
	"fmt"
	"net"
	"sync"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// HostInterfaces returns an Options.HasInterface for this machine. It lists the interfaces once, at its first call, so
// each Load needs a new one. If they can't be listed, it reports none as missing.
func HostInterfaces() func(name string) bool {
	list := sync.OnceValues(func() (map[string]bool, error) {
		all, err := net.Interfaces()
		names := make(map[string]bool, len(all))
		for _, i := range all {
			names[i.Name] = true
		}
		return names, err
	})
	return func(name string) bool {
		names, err := list()
		return err != nil || names[name]
	}
}

// An interfaceUse is a line that names an interface.
type interfaceUse struct {
	statement *syntax.Statement
	name      string
}

func (b *Builder) usesInterface(s *syntax.Statement, name string) {
	if name != "" {
		b.vrrp.interfaces = append(b.vrrp.interfaces, interfaceUse{s, name})
	}
}

// warnMissingInterfaces reports each line that names a missing interface, except for VMACs that the director creates.
func (b *Builder) warnMissingInterfaces(has func(string) bool) {
	if has == nil {
		return
	}
	there := map[string]bool{}
	for _, i := range b.vrrp.instances {
		if i.VMAC != nil {
			for _, name := range i.VMAC.On {
				there[name] = true
			}
		}
	}
	severity, format := syntax.Warning, "this machine has no interface %s: correct the name, or set dynamic_interfaces if it comes later"
	if defaults(b).DynamicInterfaces {
		severity, format = syntax.Note, "this machine has no interface %s yet"
	}
	for _, use := range b.vrrp.interfaces {
		if _, known := there[use.name]; !known {
			there[use.name] = has(use.name)
		}
		if !there[use.name] {
			b.Config.lacksInterface = severity == syntax.Warning
			s := use.statement
			b.Add(syntax.Finding{At: s.At, Severity: severity, Keyword: s.Keyword(), Reason: fmt.Sprintf(format, use.name)})
		}
	}
}
