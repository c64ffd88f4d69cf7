package config

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestSwitchesOfDrover(t *testing.T) {
	for keyword, isOn := range map[string]func(*Drover) bool{
		"metrics_compatible": func(d *Drover) bool { return d.MetricsCompatible },
		"no_probes":          func(d *Drover) bool { return d.NoProbes },
		"vlan_xdp":           func(d *Drover) bool { return d.VLANXDP },
	} {
		t.Run(keyword, func(t *testing.T) {
			c, findings := loadText(t, "drover {\n"+keyword+"\n}\n")

			var written strings.Builder
			must.NoError(t, c.WriteText(&written))
			if !isOn(&c.Drover) || len(findings) > 0 || !strings.Contains(written.String(), keyword) {
				t.Errorf("on: %t, findings: %v, and the text is:\n%s", isOn(&c.Drover), findings, &written)
			}

			c, findings = loadText(t, "drover {\n"+keyword+" off\n}\n")
			if isOn(&c.Drover) || len(findings) != 1 || !strings.Contains(findings[0].String(), "expected no value") {
				t.Errorf("with a value, on: %t, findings: %v", isOn(&c.Drover), findings)
			}
		})
	}
}
