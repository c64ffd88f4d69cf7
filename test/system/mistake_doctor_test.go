package system

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// A diagnosis is what `drover doctor` must say about a mistake.
type diagnosis struct {
	code  status.Code
	about string // the finding's text names this: the machine at fault, or the wrong setting
	// harmless means that clients are served as they should be, so the verdict may be "All is well".
	harmless bool
}

var diagnoses = map[string]diagnosis{
	"no-vip":             {code: "server_lacks_vip", about: "192.0.2.12"},
	"server-answers-arp": {code: "server_answers_arp", about: "192.0.2.12"},
	"vip-netmask":        {code: "server_vip_netmask", about: "192.0.2.12"},
	"listen-address":     {code: "server_not_listening", about: "192.0.2.12"},
	"server-port":        {code: "port_not_translated", about: "8080"},
	"dr-behind-router":   {code: "server_behind_router", about: "198.51.100.1"},
	"no-route-back":      {code: "server_no_return_route", about: "192.0.2.12"},
	"nat-gateway":        {code: "nat_gateway", about: "198.51.100.12"},
	"nat-local-client":   {code: "nat_client_on_server_network", about: "198.51.100.10"},
	"nat-masquerade":     {code: "snat_bypassed", about: "198.51.100."},
	"nat-ftp":            {code: "nat_ftp", about: "21"},
	"no-tunnel":          {code: "tunnel_no_end", about: "198.51.100.12"},
	"icmp-filtered":      {code: "tunnel_icmp_filtered", about: "203.0.113.10"},
	"vip-nowhere":        {code: "vip_not_held", about: "192.0.2.100"},
	"no-mark-rule":       {code: "mark_unset", about: "mark"},
	"test-from-director": {code: "client_on_director", about: "192.0.2.100", harmless: true},
	"persistence":        {code: "persistence_one_client", about: "203.0.113.10", harmless: true},
	"check-url":          {code: "check_wrong", about: "/testurl/test.jsp"},
	"vrrp-blocked":       {code: "vrrp_filtered", about: "VI_4"},
	"router-id-differs":  {code: "vrrp_setting_differs", about: "virtual_router_id"},
	"router-id-taken":    {code: "router_id_taken", about: "192.0.2.254"},
	"wrong-interface":    {code: "interface_missing", about: "ens33"},
	"track-weight":       {code: "track_script_failing", about: "application"},
	"nopreempt-master":   {code: "nopreempt_ignored", about: "VI_4"},
	"vrrp-strict":        {code: "vrrp_strict", about: "vrrp_strict", harmless: true},
}

// examine runs the doctor on a node. It returns the findings, and an error unless the exit status is 0.
func (c *cluster) examine(node string) ([]status.Problem, error) {
	c.t.Helper()

	out, failed := c.try(node, "drover doctor --json")
	var report struct{ Findings []status.Problem }
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		c.t.Fatalf("the doctor printed %q (%v): %v", out, failed, err)
	}

	return report.Findings, failed
}

func describeFindings(findings []status.Problem) (text string) {
	for _, f := range findings {
		text += fmt.Sprintf("\n  %s %s: %s | %s | %s | %s", f.Level, f.Code, f.What, f.Why, f.Advice, f.Evidence)
	}
	return text
}

// complaint returns "" if the findings name the cause and warn of nothing else.
func (d diagnosis) complaint(findings []status.Problem) string {
	named := func(f status.Problem) bool {
		return f.Code == d.code && strings.Contains(describeFindings([]status.Problem{f}), d.about)
	}
	unrelated := func(f status.Problem) bool {
		return f.Code != d.code && f.Level != status.Notice && f.Code != "service_changed" // some mistakes change the forwarding method
	}
	if !slices.ContainsFunc(findings, named) || slices.ContainsFunc(findings, unrelated) {
		return fmt.Sprintf("want only %s about %s, got:%s", d.code, d.about, describeFindings(findings))
	}

	return ""
}

// verdict returns the first line of `drover status`.
func (c *cluster) verdict(node string) string {
	out, _ := c.try(node, "drover status") // only the text matters
	line, _, _ := strings.Cut(out, "\n")
	return line
}

const allIsWell = "All is well"

// diagnose waits until the doctor and the verdict report a mistake whose symptom is there. It logs how long each took.
func (c *cluster) diagnose(row mistakeRow, made time.Time) {
	want := diagnoses[row.name]
	director := c.Topology.DirectorNodes()[0]
	runs := 0

	traffic := row.look
	if want.code == "nopreempt_ignored" { // its look restarts the director, which would never get to its first examination
		traffic = (*cluster).visitors
	}

	eventually(c.t, limit, func() string {
		runs++
		if runs > 1 {
			traffic(c) // clients keep coming
		}
		findings, _ := c.examine(director)
		return want.complaint(findings)
	})

	c.t.Logf("the doctor's run %d named %s, %.1f s after the mistake", runs, want.code, time.Since(made).Seconds())
	if want.harmless {
		return
	}

	eventually(c.t, limit, func() string {
		if line := c.verdict(director); line == "" || strings.HasPrefix(line, allIsWell) {
			traffic(c)
			return fmt.Sprintf("the verdict is %q", line)
		}
		return ""
	})

	c.t.Logf("the verdict had a problem within %.1f s", time.Since(made).Seconds())
}

// awaitHealth waits until the doctor exits with 0 and the verdict is good, while clients keep coming.
func (c *cluster) awaitHealth() {
	director := c.Topology.DirectorNodes()[0]
	took := eventually(c.t, limit, func() string {
		c.visitors()
		if line := c.verdict(director); !strings.HasPrefix(line, allIsWell) {
			return "after the mend, the verdict is " + line
		}
		if findings, err := c.examine(director); err != nil {
			return fmt.Sprintf("after the mend: %v%s", err, describeFindings(findings))
		}

		return ""
	})

	c.t.Logf("all was well %.1f s after the symptom had gone", took.Seconds())
}

const (
	// quietTime is longer than the detectors need to report handshakes that never finish.
	quietTime = 11 * time.Second
	floodRate = 500 // SYNs a second
)

// TestSlowHealthyIdleOrFlooded checks that neither the doctor nor the verdict warns of a sound
// cluster: when it is idle, when it serves clients, and when all that it gets is a SYN flood.
func TestSlowHealthyIdleOrFlooded(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	var all sync.WaitGroup
	labs := map[string]lab.Config{
		"two directors": {Mode: lab.DR, Services: true, Directors: 2},
		"NAT":           {Mode: lab.NAT, Services: true},
		"ipvsadm alone": {Mode: lab.DR},
		"DR":            {Mode: lab.DR, Services: true},
		"TUN":           {Mode: lab.TUN, Services: true},
		"IPv6 alone":    {Mode: lab.DR, Services: true, Family: lab.V6},
	}

	for name, cfg := range labs {
		all.Go(func() { t.Run(name, func(t *testing.T) { newClusterInTurn(t, cfg).staysHealthy() }) })
	}

	all.Wait()
}

func (c *cluster) staysHealthy() {
	var used []lab.Family
	for _, f := range families {
		if c.Topology.VIP(f).IsValid() {
			used = append(used, f)
		}
	}

	if !c.Config.Services {
		for _, f := range used {
			c.balance(f, lab.Servers...)
		}
	}

	if c.Config.Directors > 1 {
		c.await((*cluster).masters, "[director1]")
	}

	c.checkHealth("idle")
	for _, f := range used {
		c.await(func(c *cluster) string { return c.outcomes(lab.Client, f, 6) }, allServers)
	}

	c.checkHealth("with clients")
	if c.Config.Family == lab.V6 { // the flood is IPv4
		return
	}

	stop, sent := c.steady(lab.V4, floodRate)
	defer stop()

	for began := time.Now(); time.Since(began) < longer(quietTime) && !c.t.Failed(); wait(c.t, 2*time.Second) {
		c.checkHealth("flooded")
	}

	c.checkHealth("flooded")
	if sent.Load() < floodRate {
		c.t.Errorf("the flood had only %d SYNs", sent.Load())
	}
}

func (c *cluster) checkHealth(when string) {
	c.t.Helper()

	for _, node := range c.Topology.DirectorNodes() {
		if findings, err := c.examine(node); err != nil {
			c.t.Errorf("%s, on %s: %v%s", when, node, err, describeFindings(findings))
		}
		if line := c.verdict(node); c.Config.Services && !strings.HasPrefix(line, allIsWell) {
			c.t.Errorf("%s, the verdict of %s is %q", when, node, line)
		}
	}
}
