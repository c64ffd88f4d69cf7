package twin

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/test/must"
)

// TestListed: docs/features.md has the entry of each allowance.
func TestListed(t *testing.T) {
	t.Parallel()

	text, err := os.ReadFile("../../docs/features.md")
	must.NoError(t, err)

	for _, a := range append([]allowance{{entry: vmacNames}}, allowances...) {
		if !strings.Contains(string(text), "- **"+a.entry) {
			t.Errorf("docs/features.md lacks %q", a.entry)
		}
	}
}

// stuckMoment returns a moment at which keepalived 2.2.7 is stuck in BACKUP and Drover is MASTER,
// so an allowance covers every difference about the instance.
func stuckMoment(t *testing.T) *moment {
	t.Helper()

	file := File{
		"interface e0", "virtual_router_id 51", "nopreempt", "virtual_ipaddress > 192.0.2.110",
		"virtual_routes > 203.0.113.144/28 via 192.0.2.2 dev e0", "virtual_rules > from 203.0.113.144/28 table 7 priority 700",
	}

	for i := range file {
		file[i] = "vrrp_instance V1" + within + file[i]
	}

	steps := []Step{{Line: "start", File: file}, {Line: "ip link del e0"}, {Line: "plug e0"}}
	m := &moment{version: "v2.2.7"}
	for i := range steps {
		m.advance(Scenario{Steps: steps[:i+1]})
	}

	path := filepath.Join(t.TempDir(), "keepalived.conf")
	err := os.WriteFile(path, []byte(file.String()), 0o600)
	if err == nil {
		m.config, _, err = parts.Load(path, config.Options{})
	}

	must.NoError(t, err)
	m.keepalived = observation{
		"running": "yes", "state V1": "BACKUP", "priority V1": "100", "link e0": "up",
		"address 192.0.2.1/24": "dev e0 scope 0", "subnet 192.0.2.0/24 table 254": "type 1 via <nil> dev e0 metric 0 scope 253",
	}

	m.drover = maps.Clone(m.keepalived)
	maps.Copy(m.drover, observation{
		"state V1": "MASTER", "address 192.0.2.110/32": "dev e0 scope 0", "moves 192.0.2.110": "added",
		"route 203.0.113.144/28 table 254": "type 1 via 192.0.2.2 dev e0 metric 0 scope 0", "rule from 203.0.113.144/28": "table 7 priority 700",
	})

	return m
}

// TestNothingHidden: even where keepalived is wrong, a fault of Drover is an unlisted difference.
func TestNothingHidden(t *testing.T) {
	t.Parallel()

	const vip, route, rule = "address 192.0.2.110/32", "route 203.0.113.144/28 table 254", "rule from 203.0.113.144/28"
	for _, c := range []struct {
		name, key, value string
		want             []string
	}{
		{"Drover is right", "running", "yes", nil},
		{"it lacks the VIP", vip, "", []string{expected + vip}},
		{"it lacks the route", route, "", []string{expected + route}},
		{"it lacks the rule", rule, "", []string{expected + rule}},
		{"the VIP is on another link", vip, "dev e1 scope 0", []string{expected + vip, expected + vip}},
		{"the VIP has flapped", "moves 192.0.2.110", "added, removed, added", []string{"moves 192.0.2.110"}},
		{"its priority is wrong", "priority V1", "90", []string{expected + "priority V1"}},
		{"it should be in FAULT", "link e0", "no carrier", []string{expected + "state V1", "link e0"}},
	} {
		m := stuckMoment(t)
		m.drover[c.key] = c.value

		var got []string
		for _, d := range m.rule().unlisted {
			got = append(got, d.key)
		}

		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

// TestNothingLeft: a BACKUP that holds a VIP is wrong, even if keepalived holds it too.
func TestNothingLeft(t *testing.T) {
	t.Parallel()

	m := stuckMoment(t)
	m.drover = maps.Clone(m.keepalived)
	m.drover["address 192.0.2.110/32"] = "dev e0 scope 0"
	if diff := cmp.Diff(`address 192.0.2.110/32: expected "", Drover "dev e0 scope 0"`, m.wrongResources()[0].String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
