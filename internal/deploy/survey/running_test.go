package survey

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/test/must"
)

func TestParseRunningSite(t *testing.T) {
	got, err := parse(`address6 2: eth0    inet6 2001:db8::12/64 scope global
address6 2: eth0    inet6 2001:db8::11/64 scope global
address6 2: eth0    inet6 2001:db8::13/64 scope global
address6 2: eth0    inet6 2001:db8::1/128 scope global
address6 3: eth1    inet6 2001:db8::2/64 scope global
zone +0100 +0200
synchronized no
container
damaged drover.service: FAILED
origin rs1
recipient age1a
appliedat 180
fileskey ssh-ed25519 AAAA
has site.pem
switch {"Site":"wiki","From":3,"To":2}
absent rs2 TOKEN blog=9
absent rs3 ../forged
caughtup OLD
removed
consolestopped
agent {"parts": [{"name": "files", "status": []}, {"name": "directors", "status": {"leaving": true}}]}
logs_expire 0
logs_needed yes
profile module headers
releases blog 010 10 9 lost+found
source 9 60
source 10 120 abc+changes
source lost+found
trees {"trees": [{"origin": "rs2"}]}
releases wiki 0
trees
`)

	got.Interface = "eth0"
	if own := got.Address6(addr("2001:db8::1")); own.String() != "2001:db8::11/64" {
		t.Errorf("its IPv6 address is %v", own)
	}

	want := Facts{
		Interface: "eth0", Packages: map[string]string{}, Addresses6: got.Addresses6, Zone: "+0100 +0200", Unsynchronized: true, Container: true,
		Drover: Drover{Damaged: true}, Origin: "rs1", FilesKey: "ssh-ed25519 AAAA", Files: []string{"site.pem"}, Profile: []string{"module headers"},
		Switch: &Switch{"wiki", 3, 2}, Absent: map[string]string{"rs2": "TOKEN"}, CaughtUp: []string{"OLD"},
		Removed: true, ConsoleStopped: true, Drained: true, Database: Database{KeepsAllLogs: true, LogsNeeded: true},
		Recipient: "age1a", AppliedAt: time.Unix(180, 0),
		Releases: []Releases{
			{"blog", "rs2", 10, []int{9, 10}, map[int]Source{9: {time.Unix(60, 0), ""}, 10: {time.Unix(120, 0), "abc+changes"}}},
			{App: "wiki", Sources: map[int]Source{}},
		},
	}

	diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Prefix{}, netip.Addr{}))
	if diff != "" || err != nil {
		t.Errorf("%v: %s", err, diff)
	}
}

func TestCheckRunningSite(t *testing.T) {
	address6 := func(text string) []Address {
		return []Address{{Interface: "eth0", Prefix: netip.MustParsePrefix(text)}}
	}
	for name, row := range map[string]struct {
		change func(*site.Site, *Facts)
		want   string // the start of the only finding, after whether it stops
	}{
		"alike": {func(*site.Site, *Facts) {}, ""},
		"more":  {func(_ *site.Site, f *Facts) { f.Profile = []string{"a=1", "extension=gmp.so", "key=s3cret"} }, "false rs2: it differs from rs1 in: gmp.so, key. "},
		"overridden": {func(s *site.Site, f *Facts) {
			f.Profile = []string{"a=2"}
			s.PHP = map[string]string{"a": "3"}
		}, ""},
		"a new server": {func(_ *site.Site, f *Facts) {
			f.Profile = []string{"b=1"}
			f.Applied = nil
		}, ""},
		"zone": {func(_ *site.Site, f *Facts) { f.Zone = "+0800" }, ""},
		"zone and job": {func(s *site.Site, f *Facts) {
			f.Zone = "+0800"
			s.Jobs = make([]site.Job, 1)
		}, "true rs2: its time zone"},
		"no NTP": {func(_ *site.Site, f *Facts) {
			f.Unsynchronized = true
			f.Clock = 0
		}, "false rs2: its clock is 1h0m0s behind"},
		"a container": {func(_ *site.Site, f *Facts) {
			f.Unsynchronized = true
			f.Container = true
			f.Clock = 0
		}, "true rs2: its clock"},
		"NTP in vain": {func(_ *site.Site, f *Facts) {
			f.Unsynchronized = true
			f.Packages = map[string]string{"chrony": "4"}
			f.Units = []string{"chrony"}
		}, "false rs2: chrony runs, but"},
		"no IPv6":        {func(_ *site.Site, f *Facts) { f.Addresses6 = address6("2001:db8:1::2/64") }, "true rs2: eth0 has no IPv6 address"},
		"its own as VIP": {func(_ *site.Site, f *Facts) { f.Addresses6 = address6("2001:db8::1/64") }, "true rs2: the VIP"},
		"a VIP in use":   {func(_ *site.Site, f *Facts) { f.Neighbors[addr("2001:db8::1")] = "router" }, "true rs2: the VIP 2001:db8::1 is in use"},
		"a VIP of ours":  {func(_ *site.Site, f *Facts) { f.Neighbors[addr("2001:db8::1")] = "mac1" }, ""},
	} {
		s, all := bare()
		s.VIP6 = addr("2001:db8::1")

		for machine, f := range all {
			f.Applied, f.Profile, f.Addresses6 = new(site.Site), []string{"a=1"}, address6("2001:db8::2/64")
			if machine == "rs2" {
				row.change(&s, &f)
			}
			all[machine] = f
		}

		got := Check(s, all)
		if len(got) != min(1, len(row.want)) || len(got) == 1 && !strings.HasPrefix(fmt.Sprint(got[0].Stops, got[0]), row.want) {
			t.Errorf("%s: got %v, want %q", name, got, row.want)
		}
	}
}

// The shell's echo would resolve a backslash in the record.
func TestRecordIsReadAsWritten(t *testing.T) {
	state := t.TempDir()
	s := site.Site{PHP: map[string]string{"a": `\%\n`}}
	must.NoError(t, os.WriteFile(state+"/applied.json", []byte(s.Record()), 0o644))

	loop := regexp.MustCompile(`(?s)for record in.*?done`).FindString(script)
	out, _ := exec.Command("sh", "-c", "state=$0\n"+loop, state).Output()
	if f, err := parse(string(out)); err != nil || f.Applied.Record() != s.Record() {
		t.Errorf("got %s, %v", out, err)
	}
}

func TestApacheIsInTheWayOfOtherServers(t *testing.T) {
	s, all := bare() // Apache listens on each machine
	for _, s.WebServer = range []string{site.Nginx, site.Drover} {
		if got := fmt.Sprint(Check(s, all)); !strings.Contains(got, `"apache2" listens on TCP port 80, which the site needs for `+s.WebServer) {
			t.Errorf("%s: %s", s.WebServer, got)
		}
	}
}
