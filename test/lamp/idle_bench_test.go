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
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
)

// TestBenchIdle measures what README's site costs while it has no visitor, beside a site of 0.4.0 at the same time.
func TestBenchIdle(t *testing.T) {
	options, err := rounds.FromEnvironment(1)
	must.NoError(t, err)
	commands := twoCommands("--app wordpress", 3)

	old := release.Program(t, release.V040)
	base := bareMachines(t, "base", 3, releaseFor(lab.Apache), true)
	defer logsOnFailure(t, base)
	copyFolder(t, base, lab.Client, old)
	deploy(t, base, "PATH="+shell.Quote(filepath.Dir(old))+":$PATH\n"+commands)
	expectText(t, run(t, base, "rs3", "drover version"), `0\.4\.0`)

	s := bareMachines(t, "idle", 3, releaseFor(lab.Apache), true)
	defer logsOnFailure(t, s)
	deploy(t, s, commands)

	span := time.Duration(options.Scale(60)) * time.Second
	time.Sleep(span) // the sites settle
	printProcesses(t, s, base, "An idle site's processes", span)
	printQueries(t, s, span/3)

	for _, site := range []lamp.Site{s, base} {
		for _, node := range lab.Servers[:2] { // the directors
			run(t, site, node, `sed -Ei 's/(delay_loop) .*/\1 3600/; s/(advert_int) .*/\1 40/' /etc/keepalived/keepalived.conf; systemctl reload drover`)
		}
	}
	time.Sleep(span / 6)
	printProcesses(t, s, base, "The same without health checks and adverts", span)
}

// A cost is what a process has used since its start.
type cost struct {
	cpu     time.Duration // with the children that it has reaped
	wakeUps int
}

// allProcesses is the name of the sum of a machine's processes.
const allProcesses = "in all"

// startCounting returns a function that returns what each process has used since, by machine.
func startCounting(t *testing.T, s lamp.Site) func() map[string]map[string]cost {
	before := map[string]map[string]cost{}
	for _, node := range lab.Servers {
		before[node] = costs(t, s, node)
	}

	return func() map[string]map[string]cost {
		used := map[string]map[string]cost{}
		for _, node := range lab.Servers {
			used[node] = map[string]cost{}

			var all cost
			for name, after := range costs(t, s, node) {
				c := cost{after.cpu - before[node][name].cpu, after.wakeUps - before[node][name].wakeUps}
				used[node][name] = c
				all = cost{all.cpu + c.cpu, all.wakeUps + c.wakeUps}
			}

			used[node][allProcesses] = all
		}

		return used
	}
}

func printProcesses(t *testing.T, s, base lamp.Site, title string, span time.Duration) {
	count := startCounting(t, s)
	countBase := startCounting(t, base)
	time.Sleep(span)
	used := count()
	usedByBase := countBase()

	table := rounds.Table{Title: title, Columns: []string{"machine", "process", "% of a core", "0.4.0's", "wake-ups/s"}}
	for _, node := range lab.Servers {
		for _, name := range slices.Sorted(maps.Keys(used[node])) {
			cpu := 100 * used[node][name].cpu.Seconds() / span.Seconds()
			baseCPU := 100 * usedByBase[node][name].cpu.Seconds() / span.Seconds()
			wakeUps := float64(used[node][name].wakeUps) / span.Seconds()

			record := map[string]any{"machine": node, "process": name, "cpu_percent": cpu, "base_cpu_percent": baseCPU, "wake_ups_per_second": wakeUps}
			table.Row(record, node, name, fmt.Sprintf("%.2f", cpu), fmt.Sprintf("%.2f", baseCPU), fmt.Sprintf("%.0f", wakeUps))
		}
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
