package realserver

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/must"
)

// keeping returns the Config of "drover realserver up --keep" with these interfaces.
func keeping(t *testing.T, cfg Config, interfaces ...string) Config {
	t.Helper()
	kept, err := Config{VIPs: cfg.VIPs, Record: cfg.Record, Interfaces: interfaces}.Keeping()
	must.NoError(t, err)
	return kept
}

func statusOf(t *testing.T, cfg Config) *Status {
	t.Helper()
	s, err := ReadStatus(cfg.Record)
	must.NoError(t, err)
	return s
}

func rename(t *testing.T, from, to string) {
	t.Helper()
	must.Run(t, "ip", "link", "set", from, "down")
	must.Run(t, "ip", "link", "set", from, "name", to, "up")
}

func TestRecreatedInterface(t *testing.T) {
	for _, row := range []struct {
		name        string
		named, gone []string
	}{
		{"chosen", nil, nil},
		{"named", []string{"eth0", "mgmt"}, []string{"eth0"}},
		{"the only one", []string{"eth0"}, []string{"eth0"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			cfg := newServer(t)
			cfg.Interfaces = row.named
			addLink(t, "mgmt", "203.0.113.11/24")
			check(t, "problems at first", []string(nil), up1(t, cfg).Problems)

			must.Run(t, "ip", "link", "delete", "eth0")
			s := statusOf(t, cfg)
			check(t, "gone", row.gone, s.Gone)
			check(t, "problems without eth0", len(row.gone), len(s.Problems))

			addLink(t, "eth0", "198.51.100.11/24")
			check(t, "problems", []string{
				"the tunnel program is not attached to eth0, so tunnel packets that arrive there are lost; " +
					"run: drover realserver up --keep --vip 192.0.2.100",
			}, statusOf(t, cfg).Problems)

			check(t, "problems after that command", []string(nil), up1(t, keeping(t, cfg)).Problems)
		})
	}
}

// TestReplacedInterface: the only interface has a successor with another name.
func TestReplacedInterface(t *testing.T) {
	cfg := newServer(t)
	cfg.Interfaces = nil
	up1(t, cfg)

	must.Run(t, "ip", "link", "delete", "eth0")
	addLink(t, "eth1", "198.51.100.11/24")
	check(t, "detached", []string{"eth1"}, statusOf(t, cfg).Detached)
}

func TestRenamedInterface(t *testing.T) {
	cfg := newServer(t)
	up1(t, withHook(cfg, pins.TC))
	rename(t, "eth0", "wan0")

	s := statusOf(t, cfg)
	check(t, "attached to", []string{"wan0 tc"}, attachedTo(s))
	check(t, "problems", "", strings.Join(s.Problems, "\n"))

	saved, err := SavedConfig(cfg.Record)
	must.NoError(t, err)
	check(t, "saved interfaces", []string{"wan0"}, saved.Interfaces)

	check(t, "attached to", []string{"wan0 tc"}, attachedTo(up1(t, keeping(t, cfg))))
	check(t, "programs at ingress", []string{"drover_decap_tc"}, ingressOf(t, "wan0").Before)

	rename(t, "wan0", "wan1")
	addLink(t, "wan0", "203.0.113.11/24")
	check(t, "interfaces once the old name is taken", []string{"wan0", "wan1"}, keeping(t, cfg).Interfaces)
}

// TestKeepingChosenInterfaces: to name one interface with --keep must not detach those that were chosen automatically.
func TestKeepingChosenInterfaces(t *testing.T) {
	cfg := newServer(t)
	cfg.Interfaces = nil
	up1(t, cfg)
	addLink(t, "eth1")

	check(t, "without a name", []string(nil), keeping(t, cfg).Interfaces)
	check(t, "with a name", []string{"eth0", "eth1"}, keeping(t, cfg, "eth1").Interfaces)
}
