package doctor

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/datapath"
)

// AdviseUpgrade warns of what an upgrade changes about BGP, while source still has another version's data path.
func AdviseUpgrade(ctx context.Context, source Source, c *config.Config) []syntax.Finding {
	bgp := bgpconf.Of(c)
	if bgp == nil || bgp.WithdrawWithoutQuorum {
		return nil
	}

	_, err := source.Read(ctx)
	if _, other := errors.AsType[*datapath.OtherVersionError](err); !other {
		return nil
	}

	const reason = "unlike 0.3.0, this version keeps a VIP without a quorum announced, as a last resort; " +
		"if another site should take it over, add withdraw_without_quorum"
	return []syntax.Finding{{At: bgp.At, Severity: syntax.Warning, Keyword: "bgp", Reason: reason, Advice: true}}
}

// AdviseHooks warns of each interface that the next boot moves from TC to XDP. gaining is datapath.GainingXDP.
func AdviseHooks(c *config.Config, gaining func() ([]string, error)) (findings []syntax.Finding) {
	names, _ := gaining() // none without a data path, or without root
	for _, name := range names {
		reason := fmt.Sprintf("%s moves from TC to XDP at the next boot; "+
			`to keep TC, run "drover datapath load --hook tc --interface %[1]s" and "drover save --boot"`, name)
		findings = append(findings, syntax.Finding{
			At:       syntax.Position{File: c.File, Line: 1},
			Severity: syntax.Warning,
			Reason:   reason,
			Advice:   true,
		})
	}

	return findings
}
