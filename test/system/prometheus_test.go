package system

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

const monitoring = "../../deploy/monitoring/"

// TestSlowAlertRules has promtool check the rules, and run them on made-up series.
func TestSlowAlertRules(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	for _, line := range []string{"check rules " + monitoring + "alerts.yml", "test rules testdata/alerts_test.yml testdata/alerts_vrrp_test.yml"} {
		if out, err := exec.CommandContext(t.Context(), "promtool", strings.Fields(line)...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", line, err, out)
		}
	}
}

// TestSlowPrometheus has Debian's Prometheus scrape a director: every panel has data, every rule
// its metrics, and a fault raises an alert.
func TestSlowPrometheus(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	const block = "drover {\n metrics 127.0.0.1:9650\n connection_sync {\n interface eth0\n no_key\n }\n %s\n}\n"

	// The second director never becomes MASTER, however busy the machine is.
	text := strings.Replace(fleetConfig, "@director2 priority 100", "@director2 track_interface {\n @director2 absent0\n @director2 }", 1)
	c, file := directed(t, lab.Config{Mode: lab.DR, Directors: 2, OwnVRRP: true}, text+fmt.Sprintf(block, ""))
	f := &fleet{c, "", t.TempDir(), map[string]*exec.Cmd{}}
	f.startPrometheus()
	f.awaitSeries(`drover_service_connections_total unless on () {__name__=~"node_.*|keepalived_.*"}`)

	f.run("director1", "drover machines key "+f.folder)
	f.write(file, text+fmt.Sprintf(block, "metrics_compatible\n machines {\n key_file "+f.folder+"/director.key\n }"))
	f.run("director1", "drover reload")
	f.startAgent("rs1", "agent.key", "")
	f.run("director1", "drover server weight 192.0.2.11 7")
	f.answers("with a MASTER")
	f.openAll(lab.V4, 4)

	f.awaitSeries(
		`drover_server_active_connections{address="tcp/192.0.2.100:80",server="192.0.2.11:80"} == 2`,
		`node_ipvs_backend_weight{local_address="192.0.2.100",local_port="80",remote_address="192.0.2.11",remote_port="80",proto="TCP"} == 7`,
		`node_ipvs_connections_total >= 5`,
		`keepalived_vrrp_state{iname="VI_1",intf="eth0",vrid="51",ip_address="192.0.2.100"} == 2`,
		`keepalived_become_master_total > 0`)

	_, err := f.Exec(t.Context(), "director1", "sh", "-c", // promtool dislikes one name, which is released
		"curl -qsS --noproxy '*' http://127.0.0.1:9650/metrics | grep -v counter_drifts | promtool check metrics")
	f.must(err)

	f.run("director1", "drover server weight 192.0.2.11 0")
	f.run("director1", "drover server weight 192.0.2.12 0")
	f.awaitSeries(`ALERTS{alertname="DroverNoServer",service="[192.0.2.100]:tcp:80"}`, `ALERTS{alertname="DroverCritical"}`)
	f.awaitSeries(f.panelQueries("directors.json")...)
	f.awaitSeries(f.panelQueries("real-servers.json")...)

	rules, err := os.ReadFile(monitoring + "alerts.yml")
	f.must(err)
	names := regexp.MustCompile(`drover_\w+`).FindAllString(string(rules), -1)
	f.awaitSeries(slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, "drover_console_") })...) // see test/api
}

func (f *fleet) startPrometheus() {
	rules, err := filepath.Abs(monitoring + "alerts.yml")
	f.must(err)
	file := filepath.Join(f.folder, "prometheus.yml")
	f.write(file, fmt.Sprintf("global: {scrape_interval: 2s, evaluation_interval: 2s}\nrule_files: [%q]\n"+
		"scrape_configs: [{job_name: drover, static_configs: [{targets: ['127.0.0.1:9650']}]}]\n", rules))

	cmd := f.Command(f.t.Context(), "prometheus", "--config.file", file, "--storage.tsdb.path", filepath.Join(f.folder, "data"),
		"--web.listen-address", "127.0.0.1:9090", "--log.level", "warn")
	cmd.Stderr = f.t.Output()
	f.must(f.Start("director1", cmd))
	f.t.Cleanup(func() { _ = cmd.Wait() })
}

// awaitSeries waits until each query has a result.
func (f *fleet) awaitSeries(queries ...string) {
	f.t.Helper()

	for _, query := range queries {
		eventually(f.t, limit, func() string {
			out, err := f.try("director1", "curl -qsS --noproxy * http://127.0.0.1:9090/api/v1/query?query="+url.QueryEscape(query))
			if !strings.Contains(out, `"result":[{`) {
				return fmt.Sprintf("%s: %s (%v)", query, out, err)
			}
			return ""
		})
	}
}

// panelQueries returns a dashboard's queries, with Grafana's variables filled in.
func (f *fleet) panelQueries(name string) (queries []string) {
	text, err := os.ReadFile(monitoring + name)
	f.must(err)
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	f.must(json.Unmarshal(text, &dashboard))

	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, strings.NewReplacer("$job", "drover", "$__rate_interval", "1m").Replace(target.Expr))
		}
	}

	if len(queries) == 0 {
		f.t.Fatalf("%s has no queries", name)
	}

	return queries
}
