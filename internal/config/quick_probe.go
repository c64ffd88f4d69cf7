package config

import (
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/lvs"
)

var quickProbeRows = keyword.Table[Builder]{
	parse.Once("quick_probe",
		"Drover's own, for TCP: if a server refuses a SYN or does not answer it, the director probes the "+
			"server. If the probe fails, the client's repeated SYN goes to another server",
		parse.Bool(func(b *Builder) *bool { return &b.virtual.quickProbe })),
}

// resolveQuickProbe sets the flag of quick_probe, or warns why it can't apply.
func (b *Builder) resolveQuickProbe(v *virtualBuild) {
	switch {
	case !v.quickProbe:
	case v.protocol != lvs.TCP && v.protocol != lvs.ProtocolNone:
		b.Warn(v.At, "quick_probe", "%s: it needs TCP: it is ignored", v.title())
	default:
		v.Template.Flags |= lvs.QuickProbe
	}
}
