package survey

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

var addr = netip.MustParseAddr

func TestParse(t *testing.T) {
	got, err := parse(`hostname web1.example.org
kernel 6.1.0-28-arm64
arch aarch64
system debian
release 12
apt
systemd
address 2: eth0    inet 192.0.2.11/24 brd 192.0.2.255 scope global eth0\       valid_lft forever preferred_lft forever
mac eth0 02:00:00:00:02:0b
listener LISTEN 0      511                *:80              *:*    users:(("apache2",pid=7,fd=4),("apache2",pid=6,fd=4))
listener LISTEN 0      80             [::1]:3306         [::]:*
disk /dev/vda1         20000000 1000000  2048      6% /
package apache2 2.4.62-1
unit ssh.service loaded active running OpenBSD Secure Shell server
drover drover 0.3.0+0123456789ab
installed {"Source":"aa","Program":"bb"}
dbserver /usr/sbin/mariadbd  Ver 10.11.6-MariaDB-0+deb12u1 for debian-linux-gnu on aarch64 (Debian 12)
read_only 0
database mysql
database my` + "\x1b" + `shop
root "/var/www/my site"
`)

	got.Locate(addr("192.0.2.11"))
	prefix := netip.MustParsePrefix("192.0.2.11/24")
	mac := "02:00:00:00:02:0b"
	want := Facts{
		Absent:   map[string]string{},
		Hostname: "web1", Kernel: "6.1.0-28-arm64", Arch: "arm64", System: "debian", Release: "12", Apt: true, Systemd: true,
		Interface: "eth0", Prefix: prefix, MAC: mac, Addresses: []Address{{"eth0", prefix, mac}},
		Listeners: []Listener{{80, "apache2"}, {3306, ""}}, FreeDisk: 2 << 20,
		Packages: map[string]string{"apache2": "2.4.62-1"}, Units: []string{"ssh"},
		Drover:        Drover{Version: "0.3.0+0123456789ab", Installed: Installed{"aa", "bb"}},
		Database:      Database{Kind: "mariadb", Version: "10.11.6", Running: true, Writable: true, Databases: []string{"my?shop"}},
		DocumentRoots: []string{"/var/www/my site"},
	}

	diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Prefix{}, netip.Addr{}))
	if diff != "" || err != nil {
		t.Errorf("%v: %s", err, diff)
	}
}

// bare returns a site of three machines, and facts that pass.
func bare() (site.Site, Machines) {
	s := site.Site{VIP: addr("192.0.2.100"), App: site.WordPress}
	all := Machines{}
	for i := 1; i <= 3; i++ {
		m := site.Machine{Address: addr(fmt.Sprint("192.0.2.1", i)), Name: fmt.Sprint("rs", i), Roles: []site.Role{site.Director, site.Web, site.Database}}
		f := Facts{
			System: "debian", Release: "13", Kernel: "6.12.9", Apt: true, Systemd: true, FreeDisk: 8 << 30, Clock: time.Hour,
			Addresses: []Address{{"eth0", netip.PrefixFrom(m.Address, 24), fmt.Sprint("mac", i)}},
			Neighbors: map[netip.Addr]string{addr("192.0.2.11"): "mac1", addr("192.0.2.12"): "mac2", addr("192.0.2.13"): "mac3"},
			Listeners: []Listener{{80, "apache2"}, {3306, "mariadbd"}},
		}

		f.Locate(m.Address)
		s.Machines = append(s.Machines, m)
		all[m.Name] = f
	}

	return s, all
}

func TestOnlyANewServerMustHaveTheSitesDebian(t *testing.T) {
	s, all := bare()
	for name, release := range map[string]string{"rs1": "13", "rs2": "12", "rs3": "13"} {
		f := all[name]
		f.Release = release
		f.Begun = name != "rs1"
		all[name] = f
	}

	s.Machines[0].Roles = []site.Role{site.Web}

	found := Check(s, all)
	if len(found) != 1 || !strings.HasPrefix(found[0].String(), "rs1: it runs Debian 13, and rs2 runs 12") {
		t.Errorf("got %v, want one finding about rs1", found)
	}
}

func TestCheck(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*Facts)
		want   string // the start of the only finding
	}{
		"fine": {func(*Facts) {}, ""},
		"no apt": {func(f *Facts) {
			f.System = "rocky"
			f.Release = "9"
			f.Apt = false
		}, "stop rs2: rocky 9 has no apt. There deploy will not install"},
		"no systemd": {func(f *Facts) { f.Systemd = false }, "stop rs2: systemd is not running"},
		"Ubuntu": {func(f *Facts) {
			f.System = "ubuntu"
			f.Release = "24.04"
		}, "stop rs2: deploy is tested on Debian 12 and 13, not on ubuntu 24.04"},
		"other Debian":  {func(f *Facts) { f.Release = "12" }, "stop rs2: it runs Debian 12, and rs1 runs 13"},
		"old kernel":    {func(f *Facts) { f.Kernel = "4.9.0" }, "stop rs2: Drover needs Linux 4.18"},
		"ip_vs":         {func(f *Facts) { f.Kernel = "5.10.0" }, "note rs2: on Linux 5.10.0"},
		"wrong address": {func(f *Facts) { f.Interface = "" }, "stop rs2: no interface has the address 192.0.2.12"},
		"other subnet":  {func(f *Facts) { f.Prefix = netip.MustParsePrefix("192.0.2.12/28") }, "stop rs2: 192.0.2.12 is in 192.0.2.0/28"},
		"other segment": {func(f *Facts) { clear(f.Neighbors) }, "stop rs2: rs1 does not answer ARP"},
		"proxy ARP":     {func(f *Facts) { f.Neighbors[addr("192.0.2.13")] = "router" }, "stop rs2: router answers ARP for rs3"},
		"VIP in use":    {func(f *Facts) { f.Neighbors[addr("192.0.2.100")] = "printer" }, "stop The VIP 192.0.2.100 is in use: printer"},
		"VIP of a run":  {func(f *Facts) { f.Neighbors[addr("192.0.2.100")] = "mac1" }, ""},
		"VIP of the site": {func(f *Facts) {
			f.Neighbors[addr("192.0.2.100")] = "leaving"
			f.Applied = &site.Site{}
		}, ""},
		"VIP is own":   {func(f *Facts) { f.Addresses[0].Prefix = netip.MustParsePrefix("192.0.2.100/24") }, "stop rs2: the VIP 192.0.2.100 is on its eth0"},
		"port":         {func(f *Facts) { f.Listeners = []Listener{{80, "nginx"}} }, `stop rs2: "nginx" listens on TCP port 80`},
		"keepalived":   {func(f *Facts) { f.Units = []string{"keepalived"} }, "stop rs2: keepalived is running"},
		"firewall":     {func(f *Facts) { f.Units = []string{"ufw"} }, "note rs2: ufw is active"},
		"blocked port": {func(f *Facts) { f.Blocked = []netip.AddrPort{netip.MustParseAddrPort("192.0.2.13:7420")} }, "stop rs3: rs2 can't reach its TCP port 7420."},
		"disk":         {func(f *Facts) { f.FreeDisk = 1 << 30 }, "stop rs2: /var/lib has 1024 MiB free"},
		"disk later": {func(f *Facts) {
			f.FreeDisk = 1 << 30
			f.Begun = true
		}, ""},
		"clock": {func(f *Facts) { f.Clock -= time.Minute }, "stop rs2: its clock is 1m0s behind"},
		"slow connection": {func(f *Facts) {
			f.Clock = f.Clock + 4*time.Second
			f.ClockGap = 3 * time.Second
		}, ""},
	} {
		s, all := bare()
		f := all["rs2"]
		row.change(&f)
		all["rs2"] = f

		var got []string
		for _, finding := range Check(s, all) {
			kind := "note "
			if finding.Stops {
				kind = "stop "
			}
			got = append(got, kind+finding.String())
		}

		if len(got) != min(1, len(row.want)) || len(got) == 1 && !strings.HasPrefix(got[0], row.want) {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
