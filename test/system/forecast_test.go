package system

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

const forecastTrackers = `global_defs {;script_user root;enable_script_security;};
vrrp_script good {;script /bin/true;interval 5;init_fail;};vrrp_script bad {;script /bin/false;interval 5;};
vrrp_script slow {;script "/bin/sleep 9";interval 5;timeout 0.2;};vrrp_script lost {;script /no/such;};
vrrp_script other {;script "/usr/bin/test -r FOLDER/keepalived.conf";user nobody;interval 5;};
track_file none {;file FOLDER/none;};track_file made {;file FOLDER/made;init_file 2;};
vrrp_track_process runs {;process drover;};vrrp_track_process absent {;process no-such;};
static_ipaddress {;192.0.2.77/32 dev eth0;};`

// generatedFile returns 80 instances with random trackers, some in sync groups, and a pool with random checks.
func generatedFile(random *rand.Rand) string {
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	tracker := func() string {
		return pick("track_script {;"+pick("good", "bad", "slow", "lost", "other"), "track_file {;"+pick("none", "made"),
			"track_process {;"+pick("runs", "absent"), "track_interface {;"+pick("lo", "eth9")) +
			pick("", " weight 0", " weight 0 reverse", " weight 7", " weight -20", " weight -130", " weight 30 reverse") + ";};"
	}

	source := func(a string) string { return "unicast_src_ip " + a + ";unicast_peer {;192.0.2.78;};" }
	text := forecastTrackers
	for n := range 80 {
		text += fmt.Sprintf("vrrp_instance V%d {;interface eth0;virtual_router_id %d;version 3;advert_int 0.3;priority %s;",
			n, n+1, pick("100", "100", "100", "255")) +
			fmt.Sprintf("virtual_ipaddress {;192.0.2.%d;};", 150+n) + tracker() + pick("", tracker()) +
			pick("", "", "", "", "", source("192.0.2.77"), source("192.0.2.79")) + "};"

		if n%4 == 1 {
			text += fmt.Sprintf("vrrp_sync_group G%d {;group {;V%d;V%[1]d;};%[3]s};",
				n, n-1, pick("", "sync_group_tracking_weight;", tracker()))
		}
	}

	text += "virtual_server 192.0.2.100 80 {;lb_algo rr;lb_kind DR;protocol TCP;warmup 0;retry 0;"
	for n := range 20 {
		text += fmt.Sprintf("real_server 192.0.2.%d 80 {;%s;};};", 30+n, pick(
			"TCP_CHECK {;connect_ip 192.0.2.11", "TCP_CHECK {;connect_ip 192.0.2.11;connect_port 9", "MISC_CHECK {;misc_path /bin/false",
			"MISC_CHECK {;alpha;misc_path /bin/true", "FILE_CHECK {;track_file "+pick("none", "made")+pick(";weight 0", ";weight -1", "")))
	}

	return text + "};"
}

func writeLines(t *testing.T, text string) string {
	t.Helper()
	folder := t.TempDir()
	file := filepath.Join(folder, "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(strings.NewReplacer(";", "\n", "FOLDER", folder).Replace(text)), 0o600))
	return file
}

// checks runs config check on the director, and fails the test unless it exits with status and prints each of want.
func (c *cluster) checks(arguments string, status int, want ...string) string {
	c.t.Helper()

	out, err := c.Exec(c.t.Context(), lab.Director, "sh", "-c", "drover config check "+arguments+"; echo status $?")
	must.NoError(c.t, err)

	for _, text := range append(want, fmt.Sprintf("\nstatus %d\n", status)) {
		if !strings.Contains(string(out), text) {
			c.t.Errorf("config check %s does not print %q:\n%s", arguments, text, out)
		}
	}

	return string(out)
}

var foretold = regexp.MustCompile(`(\S+) would (?:be in (FAULT)|have priority (\d+)|stay (out))`)

// TestSlowForecast starts a director on a generated file, and compares its states with what config check has foretold.
func TestSlowForecast(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4})
	file := writeLines(t, generatedFile(rand.New(rand.NewPCG(5, 3))))
	want := map[string]string{}
	for _, m := range foretold.FindAllStringSubmatch(c.checks("--host "+file, 7), -1) {
		want[m[1]] = m[2] + m[3] + m[4]
	}

	t.Logf("foretold: %v", want)
	c.direct(file)

	eventually(t, limit, func() string {
		got := map[string]string{}
		s := c.snapshot()
		for _, r := range s.VRRP {
			if r.State == "FAULT" || r.State == "INIT" {
				got[r.Name] = r.State
			} else if r.Priority != r.Base {
				got[r.Name] = fmt.Sprint(r.Priority)
			}
		}

		for _, rs := range s.VirtualServers[0].Servers {
			if rs.Weight == 0 {
				got[rs.Name] = "out"
			}
		}

		return cmp.Diff(want, got)
	})

	c.checks("--host "+file, 8, "as it is now") // faults that the running director has don't stop an upgrade
}

// TestSlowReleasedForecast: config check compares with a running director of each release, and knows which one it is.
func TestSlowReleasedForecast(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	for version, row := range map[string]struct {
		commit, state string
		status        int
		want          []string
	}{
		"0.2.0": {release.V020, "MASTER", 7, []string{"A would be in FAULT and lose its VIPs: process p", "unlike in 0.2.0, a missing process means FAULT"}},
		"0.3.0": {release.V030, "FAULT", 8, []string{"A would be in FAULT, as it is now: process p"}},
	} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()

			old := release.Program(t, row.commit)
			cfg := lab.Config{Mode: lab.DR, Family: lab.V4}
			c := newCluster(t, cfg)
			file := writeLines(t, "global_defs {;script_user root;enable_script_security;};vrrp_track_process p {;process no-such;};"+
				"vrrp_instance A {;interface eth0;virtual_router_id 1;version 3;advert_int 0.1;virtual_ipaddress {;192.0.2.150;};track_process {;p;};};"+
				pool(cfg, "quorum_down /bin/true", 1, 2))
			c.direct(file, func(cmd *exec.Cmd) { cmd.Path = old })
			must.Eventually(t, row.state, func() bool { return strings.Contains(c.run(lab.Director, old+" vrrp"), row.state) })

			want := append(row.want, "unlike in "+version+", quorum_down", "0 errors, 1 warning")
			c.checks(file, 0, want...)
			c.checks("--host "+file, row.status, want...)
		})
	}
}
