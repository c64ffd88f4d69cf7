package examine

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

var (
	addr = netip.MustParseAddr
	web  = lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.100:80"), Family: lvs.IPv4}
)

func load(t *testing.T, text string) *doctor.Director {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, findings, err := parts.Load(file, config.Options{})
	must.NoError(t, err)
	return &doctor.Director{IPVS: true, Config: c, Findings: findings}
}

func hostWith(addresses ...string) *host {
	l := link{name: "eth0", index: 2, ethernet: true}
	for _, a := range addresses {
		l.addresses = append(l.addresses, netip.MustParsePrefix(a))
	}
	return &host{[]link{l}}
}

// codes lists the problems' codes, each followed by its values of the given names.
func codes(problems []status.Problem, names ...string) string {
	var words []string
	for _, p := range problems {
		words = append(words, string(p.Code))
		for _, name := range names {
			words = append(words, p.Values[name])
		}
	}

	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

func TestChecks(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(map[string]int{"/": 200, "/sample": 404, "/ill": 503}[r.URL.Path])
	}))
	defer server.Close()

	rs := netip.MustParseAddrPort(server.Listener.Addr().String())
	trace := filepath.Join(t.TempDir(), "ran")
	for _, row := range []struct {
		name, check string
		weight      int32
		want        string
		skipped     int
	}{
		{"healthy", "HTTP_GET {\nurl {\npath /\n}\n}", 1, "", 0},
		{"a sample's path", "HTTP_GET {\nurl {\npath /sample\n}\n}", 0, "check_wrong", 0},
		{"a sample's digest", "HTTP_GET {\nurl {\npath /\ndigest 640205b7b0fc66c1ea91c463fac6334d\n}\n}", 0, "check_wrong", 0},
		{"a server that is ill", "HTTP_GET {\nurl {\npath /ill\n}\n}", 0, "no_server check_fails", 0},
		{"a script is not run", "MISC_CHECK {\nmisc_path \"/usr/bin/touch " + trace + "\"\n}", 1, "", 1},
		{"a script has taken it out", "MISC_CHECK {\nmisc_path /bin/false\n}", 0, "no_server not_in_table", 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			d := load(t, "virtual_server 192.0.2.100 80 {\nlb_kind NAT\nprotocol TCP\nreal_server "+strings.Replace(rs.String(), ":", " ", 1)+" {\n"+row.check+"\n}\n}\n")
			services := []lvs.ServiceState{{Service: lvs.Service{ServiceKey: web}, Destinations: []lvs.Destination{{Addr: rs, Weight: row.weight}}}}
			r := NewReport()
			pools := poolsOf(r, d.Config, services, runChecks(t.Context(), d.Config))
			examinePools(r, pools)
			examineTable(r, services, pools)
			examineURLs(r, d.Config, pools)
			r.Finish()
			if codes(r.Findings) != row.want || len(r.NotExamined) != row.skipped {
				t.Errorf("got %q and %v, want %q and %d notes", codes(r.Findings), r.NotExamined, row.want, row.skipped)
			}
		})
	}

	if _, err := os.Stat(trace); err == nil {
		t.Error("the doctor has run a script of the file")
	}
}

func TestFile(t *testing.T) {
	const instance = "vrrp_instance VI_1 {\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"
	for _, row := range []struct{ name, text, want, moving string }{
		{"healthy", instance, "", ""},
		{"another interface", strings.Replace(instance, "eth0", "ens33", 1), "interface_missing eth0", ""},
		{"strict", "global_defs {\nvrrp_strict\n}\n" + instance, "vrrp_strict", "move_keyword no_accept"},
		{"a typo", strings.Replace(instance, "interface", "nopremt\ninterface", 1), "file_error", ""},
		{"what only Drover lacks", "global_defs {\nenable_dbus\n}\n" + instance, "", "move_keyword enable_dbus"},
	} {
		d := load(t, row.text)
		r := NewReport()
		examineFile(r, hostWith("192.0.2.1/24"), d, &doctor.Facts{})
		moveFile(r, d.Config, d.Findings)

		got := codes(r.Findings, "better")
		moving := codes(r.Moving, "keyword")
		if got != row.want || moving != row.moving {
			t.Errorf("%s: got %q and %q, want %q and %q", row.name, got, moving, row.want, row.moving)
		}
	}
}

func TestMove(t *testing.T) {
	r := NewReport()
	nat := []lvs.Destination{{Addr: netip.MustParseAddrPort("198.51.100.11:21")}}
	for _, s := range []lvs.Service{
		{ServiceKey: web, Scheduler: "wlc"},
		{ServiceKey: web, Scheduler: "wlib"},
		{ServiceKey: lvs.ServiceKey{Protocol: lvs.SCTP, Addr: web.Addr}, Scheduler: "rr"},
		{ServiceKey: lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.100:21")}, Scheduler: "rr"},
		{ServiceKey: lvs.ServiceKey{Mark: 7}, Scheduler: "rr"},
	} {
		moveService(r, hostWith("192.0.2.100/32"), lvs.ServiceState{Service: s, Destinations: nat})
	}

	moveSysctls(r, func(name string) (string, error) {
		if value, ok := map[string]string{"conntrack": "1", "sloppy_tcp": "1", "pmtu_disc": "1", "snat_reroute": "1", "cache_bypass": "0"}[name]; ok {
			return value, nil
		}
		return "", fs.ErrNotExist
	})

	const want = "move_feature the scheduler wlib move_mark move_tune sloppy_tcp move_sysctl conntrack"
	if got := codes(r.Moving, "feature", "name"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	r.Finish()
	if r.Wrong() {
		t.Errorf("notes about a move make the level %s", r.Level)
	}
}

func TestParseKeepalived(t *testing.T) {
	for line, want := range map[string]keepalived{
		"--dont-fork -D":                      {},
		"-nlf /a.conf -i one":                 {file: "/a.conf", id: "one"},
		"-f/a.conf -P":                        {file: "/a.conf", vrrpOnly: true},
		"--use-file=/a.conf --check":          {file: "/a.conf", checkOnly: true},
		"--use-file /a.conf --config-id one":  {file: "/a.conf", id: "one"},
		"-p/run/Pf.pid -S 0 -r /run/file.pid": {},
	} {
		if diff := cmp.Diff(want, *parseKeepalived(strings.Fields(line)), cmp.AllowUnexported(keepalived{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", line, diff)
		}
	}
}

func TestVerdictGivesOneFindingForEachCause(t *testing.T) {
	r := NewReport()
	down := func(service string) status.Problem {
		return r.describe("service_down", status.Values{"service": service})
	}
	(&source{}).useSnapshot(r, &status.Snapshot{Verdict: status.Verdict{Problems: []status.Problem{
		r.describe("two_masters", status.Values{"instance": "VI_1", "setting": "auth_pass"}),
		r.describe("two_masters", status.Values{"instance": "VI_1"}),
		down("web"), down("mail"), down("mail"),
	}}})

	r.Add("check_wrong", status.Values{"service": "web"})
	const want = "vrrp_setting_differs check_wrong web service_down mail"
	r.Finish()
	if codes(r.Findings, "service") != want || r.Level != status.Critical {
		t.Errorf("got %s %q, want %q", r.Level, codes(r.Findings, "service"), want)
	}
}

func TestScheduledWorkIsNoFinding(t *testing.T) {
	var s status.Snapshot
	s.Verdict.Problems = []status.Problem{{Code: problem.JobFailed}, {Code: problem.ServerDown}, {Code: status.BackupNotCopied}}

	r := NewReport()
	(&source{}).useSnapshot(r, &s)

	if len(r.Findings) != 1 || r.Findings[0].Code != problem.ServerDown {
		t.Errorf("got %v, want only %s", r.Findings, problem.ServerDown)
	}
}

func TestRetriesCountWithSilentProbes(t *testing.T) {
	server := func(address string, failures int) status.ServerStatus {
		return status.ServerStatus{Address: netip.MustParseAddrPort(address), Alive: true, Checks: []status.CheckStatus{{Up: true, Failures: failures}}}
	}
	r := NewReport()
	pool := status.VirtualStatus{Servers: []status.ServerStatus{server("192.0.2.1:80", 1), server("192.0.2.12:80", 1), server("192.0.2.13:80", 0)}}
	examineRetries(r, []status.VirtualStatus{pool}, []doctor.Gap{{Server: netip.MustParseAddr("192.0.2.12")}, {Server: netip.MustParseAddr("192.0.2.13")}})
	if got := codes(r.Findings, "address"); got != "check_fails 192.0.2.12" {
		t.Errorf("got %q", got)
	}
}

func TestDeadMachineIsOneFinding(t *testing.T) {
	r := NewReport()
	for _, service := range []string{"192.0.2.100:80", "192.0.2.100:443"} {
		r.Add("server_unreachable", status.Values{"address": "192.0.2.11", "service": service})
	}

	r.Finish()
	if len(r.Findings) != 1 {
		t.Errorf("got %q", codes(r.Findings, "service"))
	}
}
