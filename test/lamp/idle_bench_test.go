//go:build lamp && bench

package lamp

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// TestBenchIdle measures what README's site costs while it has no visitor.
func TestBenchIdle(t *testing.T) {
	options, err := rounds.FromEnvironment(1)
	must.NoError(t, err)
	s := bareMachines(t, "idle", 3, releaseFor(lab.Apache), true)
	defer logsOnFailure(t, s)
	deploy(t, s, twoCommands("--app wordpress", 3))
	span := time.Duration(options.Scale(60)) * time.Second
	time.Sleep(span) // the site settles
	printProcesses(t, s, "An idle site's processes", span)
	printQueries(t, s, span/3)

	for _, node := range lab.Servers[:2] { // the directors
		run(t, s, node, `sed -Ei 's/(delay_loop) .*/\1 3600/; s/(advert_int) .*/\1 40/' /etc/keepalived/keepalived.conf; systemctl reload drover`)
	}
	time.Sleep(span / 6)
	printProcesses(t, s, "The same without health checks and adverts", span)
}

// A cost is what a process has used since its start.
type cost struct {
	cpu     time.Duration // with the children that it has reaped
	wakeUps int
}

func printProcesses(t *testing.T, s lamp.Site, title string, span time.Duration) {
	before := map[string]map[string]cost{}
	for _, node := range lab.Servers {
		before[node] = costs(t, s, node)
	}

	time.Sleep(span)
	table := rounds.Table{Title: title, Columns: []string{"machine", "process", "% of a core", "wake-ups/s"}}
	for _, node := range lab.Servers {
		row := func(name string, c cost) {
			cpu := 100 * c.cpu.Seconds() / span.Seconds()
			wakeUps := float64(c.wakeUps) / span.Seconds()
			record := map[string]any{"machine": node, "process": name, "cpu_percent": cpu, "wake_ups_per_second": wakeUps}
			table.Row(record, node, name, fmt.Sprintf("%.2f", cpu), fmt.Sprintf("%.0f", wakeUps))
		}

		var all cost
		after := costs(t, s, node)
		for _, name := range slices.Sorted(maps.Keys(after)) {
			used := cost{after[name].cpu - before[node][name].cpu, after[name].wakeUps - before[node][name].wakeUps}
			row(name, used)
			all = cost{all.cpu + used.cpu, all.wakeUps + used.wakeUps}
		}

		row("all", all)
	}

	must.NoError(t, table.Print(os.Stdout))
}

var voluntarySwitches = regexp.MustCompile(`\nvoluntary_ctxt_switches:\s*(\d+)`)

// costs adds up the processes of Drover's units on a machine, by the start of their command lines.
func costs(t *testing.T, s lamp.Site, node string) map[string]cost {
	systemd, err := s.Machine(node).PID()
	must.NoError(t, err)

	read := func(path string) string {
		text, _ := os.ReadFile(path)
		return string(text)
	} // a process may end meanwhile

	number := func(text string) int {
		n, _ := strconv.Atoi(text)
		return n
	}

	found := map[string]cost{}
	processes, _ := filepath.Glob(fmt.Sprintf("/proc/%d/root/proc/[0-9]*", systemd))
	for _, process := range processes {
		words := strings.Fields(strings.ReplaceAll(read(process+"/cmdline"), "\x00", " "))
		stat := read(process + "/stat")
		if len(words) == 0 || stat == "" || filepath.Base(words[0]) != "drover" && !strings.Contains(read(process+"/cgroup"), ".slice/drover") {
			continue
		}

		words[0] = filepath.Base(words[0])
		name := strings.Join(words[:min(3, len(words))], " ")
		c := found[name]
		for _, ticks := range strings.Fields(stat[strings.LastIndex(stat, ")"):])[12:16] { // utime to cstime: proc_pid_stat(5)
			c.cpu += time.Duration(number(ticks)) * 10 * time.Millisecond
		}

		threads, _ := filepath.Glob(process + "/task/*/status")
		for _, thread := range threads {
			if match := voluntarySwitches.FindStringSubmatch(read(thread)); match != nil {
				c.wakeUps += number(match[1])
			}
		}

		found[name] = c
	}

	return found
}

// countQueries logs all requests for some seconds. Each line of its output has a kind of request:
// how often it came, how many statements that were, the account, and the start of its text.
const countQueries = `mariadb -N <<'END'
SET sql_log_bin = 0; TRUNCATE mysql.general_log; SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1;
DO SLEEP(%f); SET GLOBAL general_log = 0;
SELECT COUNT(*), SUM(1 + LENGTH(argument) - LENGTH(REPLACE(argument, ';', ''))),
REGEXP_SUBSTR(user_host, '\\w+') AS account, LEFT(REGEXP_REPLACE(argument, '[\\s\\d]+', ' '), 70) AS kind
FROM mysql.general_log WHERE thread_id != CONNECTION_ID() AND command_type IN ('Query', 'Execute') GROUP BY 3, 4 ORDER BY 3, 1 DESC
END`

func printQueries(t *testing.T, s lamp.Site, span time.Duration) {
	table := rounds.Table{Title: "An idle site's queries", Columns: []string{"machine", "account", "request", "requests/s", "statements/s"}}
	for _, node := range lab.Servers {
		row := func(account, kind string, requests, statements float64) {
			requests = requests / span.Seconds()
			statements = statements / span.Seconds()
			record := map[string]any{"machine": node, "account": account, "request": kind, "requests_per_second": requests, "statements_per_second": statements}
			table.Row(record, node, account, kind, fmt.Sprintf("%.1f", requests), fmt.Sprintf("%.1f", statements))
		}

		var allRequests, allStatements float64
		for line := range strings.SplitSeq(run(t, s, node, fmt.Sprintf(countQueries, span.Seconds())), "\n") {
			var requests, statements float64
			_, err := fmt.Sscan(line, &requests, &statements)
			must.NoError(t, err)

			cells := strings.Split(line, "\t")
			row(cells[2], cells[3], requests, statements)
			allRequests += requests
			allStatements += statements
		}

		row("all", "", allRequests, allStatements)
	}

	table.Note("drover_director runs the configured checks. The heartbeat, and two of three looks at a server's state, time a failover.")
	must.NoError(t, table.Print(os.Stdout))
}
