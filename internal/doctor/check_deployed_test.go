package doctor

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestDeployedSite(t *testing.T) {
	at := vip.Addr()
	network := netip.MustParsePrefix
	failure := errors.New("broken")
	rule := func(deny bool, source string) lvs.AccessRule {
		return lvs.AccessRule{Deny: deny, Source: network(source), VIP: at, Protocol: lvs.TCP, Port: 3306}
	}

	type scene struct {
		Facts
		rules              []lvs.AccessRule
		accepts            bool
		rulesErr, probeErr error
	}

	const database, daemons = "site_not_closed 192.0.2.100:3306", "site_not_closed 192.0.2.100, 192.0.2.100"
	record := filepath.Join(t.TempDir(), "applied.json")
	must.NoError(t, os.WriteFile(record, []byte(`{"VIP":"192.0.2.100","WriterVIP":"192.0.2.100","ReaderVIP":"","Closed":true}`), 0o600))

	for name, row := range map[string]struct {
		edit func(*scene)
		want string
	}{
		"closed":             {func(*scene) {}, ""},
		"the filter is gone": {func(s *scene) { s.accepts = true }, daemons},
		"a BACKUP": {func(s *scene) {
			s.accepts = true
			s.Host = Host{}
		}, ""},
		"a BACKUP with accept": {func(s *scene) {
			s.Config.VRRP.Instances[0].NoAccept = false
			s.Host = Host{}
		}, daemons},
		"the rules are gone": {func(s *scene) { s.rules = nil }, database},
		"of the reader": {func(s *scene) {
			s.rules = nil
			s.deployed = deployment{VIP: at, ReaderVIP: at, Closed: true}
		}, database},
		"a rule too many": {func(s *scene) { s.rules = append(s.rules, rule(false, "192.0.2.0/24")) }, database},
		"ip_vs": {func(s *scene) {
			s.IPVS = true
			s.Access = nil
		}, ""},
		"ip_vs without allow": {func(s *scene) {
			s.IPVS = true
			s.Config.VirtualServers[1].Restricted = false
		}, database},
		"an older site": {func(s *scene) {
			s.rules = nil
			s.deployed.Closed = false
		}, "site_open 192.0.2.100:3306"},
		"another site": {func(s *scene) {
			s.rules = nil
			s.vips = nil
		}, ""},
		"no file":       {func(s *scene) { s.Config = nil }, ""},
		"unknown rules": {func(s *scene) { s.rulesErr = failure }, "read the access rules: broken"},
		"no probe":      {func(s *scene) { s.probeErr = failure }, "probe 192.0.2.100: broken"},
	} {
		s := &scene{rules: []lvs.AccessRule{rule(true, "0.0.0.0/0"), rule(false, "192.0.2.0/25")}}
		s.deployed = readDeployment(record)
		s.vips = map[netip.Addr]vipState{at: s.vips[at]}
		s.Config = loadConfig(t, instance("no_accept")+virtualServer("DR", "80", "80")+virtualServer("DR\nallow 192.0.2.0/25", "3306", "3306"))
		s.Host = Host{Addresses: []Address{{network("192.0.2.100/32"), "eth0"}}, links: map[string]link{"eth0": {arp: true}}}
		s.Access = func() ([]lvs.AccessRule, error) { return s.rules, s.rulesErr }
		row.edit(s)

		problems, err := s.examineDeployed(func(netip.Addr) (bool, error) { return s.accepts, s.probeErr })
		got := ""
		if err != nil {
			got = err.Error()
		}

		for _, p := range problems {
			got, _, _ = strings.Cut(string(p.Code)+" "+p.Values["ports"], " (")
		}

		if got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

func TestListeners(t *testing.T) {
	folder := t.TempDir()
	for name, text := range map[string]string{
		"tcp":  "0: 640200C0:0CEA 0:0 0A\n1: 0100007F:0019 0:0 0A\n2: 640200C0:9000 1:1 01\n3: 00000000:0016 0:0 0A\n",
		"tcp6": "0: 0000:0016 0:0 0A\n1: 0000:0050 0:0 0A\n",
		"udp":  "0: 00000000:0035 0:0 07\n",
	} {
		must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}

	if got := fmt.Sprint(listeners(folder, vip.Addr()), listeners(t.TempDir(), vip.Addr())); got != "[TCP 22, 80, 3306 UDP 53] []" {
		t.Error(got)
	}
}
