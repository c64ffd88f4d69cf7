package vrrpconf

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// An interfaceUse is a line that names an interface.
type interfaceUse struct {
	statement *syntax.Statement
	name      string
}

func (b *Builder) usesInterface(s *syntax.Statement, name string) {
	if name != "" {
		b.interfaces = append(b.interfaces, interfaceUse{s, name})
	}
}

// WarnMissingInterfaces reports each line that names a missing interface, except for VMACs that the director creates.
// It must follow Finish. With dynamic_interfaces it reports only notes, and so returns false.
func (b *Builder) WarnMissingInterfaces(has func(name string) bool) (warned bool) {
	there := map[string]bool{}
	for _, i := range b.instances {
		if i.VMAC != nil {
			for _, name := range i.VMAC.On {
				there[name] = true
			}
		}
	}

	severity := syntax.Warning
	format := "this machine has no interface %s: correct the name, or set dynamic_interfaces if it comes later"
	if defaults(b).DynamicInterfaces {
		severity = syntax.Note
		format = "this machine has no interface %s yet"
	}

	for _, use := range b.interfaces {
		if _, known := there[use.name]; !known {
			there[use.name] = has(use.name)
		}

		if !there[use.name] {
			warned = severity == syntax.Warning

			s := use.statement
			b.Add(syntax.Finding{
				At:       s.At,
				Severity: severity,
				Keyword:  s.Keyword(),
				Reason:   fmt.Sprintf(format, use.name),
			})
		}
	}

	return warned
}
