package recipe

import (
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// answers are the JSON that a fake Drover prints, by the first words of its command.
type answers map[string]string

// run runs a task with that Drover. It returns the commands without --json that the task has run, and then its error.
// A command that has --json and no answer fails.
func (a answers) run(t *testing.T, task plan.Task) string {
	fakes := "mkdir -p /etc/drover; echo 'tree shop {' >" + AgentFile + "\nsystemctl() { :; }\ntimeout() { false; }\n"
	fakes += "drover() {\ncase $* in\n"
	for command, answer := range a {
		fakes += quote(command) + "*--json) echo " + quote(answer) + " ;;\n"
	}
	fakes += "*--json) echo no answer >&2; false ;;\n*) echo \"$*\" >>commands ;;\nesac\n}\n"

	machines := plantest.New(t, fakes)
	result := machines.Run(task)
	commands, _ := os.ReadFile(machines.Root + "/commands") // there may be none

	return strings.TrimSpace(string(commands) + result.Text())
}

func TestDecisions(t *testing.T) {
	s := newScene(site.Shop, 3)
	s.Domain = "a.example"
	s.HTTPS = acme
	s.Recipient = "age1b"
	s.AppendOnly = new(30)
	s.deployed("rs1")
	r := newRecipe(s.Site, s.facts)

	released := r.Layout()
	released.releases.Origin = "rs1"

	var (
		rs3      = s.Machines[2]
		dead     = r.removeDead(rs3)
		upgrade  = r.upgrade(each(s.Machines[:1], plan.Task{}))
		back     = find(t, upgrade, "wait until it is back")
		handOver = find(t, upgrade, "hand the VIPs over")
		isDown   = find(t, dead, "find that it is down")
		writes   = find(t, dead, "see that a server takes writes")
		files    = find(t, dead, "take over the files")
		remove   = find(t, dead, "remove rs3 from the cluster")
		backup   = find(t, r.backups(), "take a full backup")
		issued   = AwaitCertificates(s.Site)[0]
		password = plan.Task{Skip: isNotOrigin("shop"), Script: "drover write"}
		follow   = joinOrigins(released)[0].Tasks[0]
		join     = plan.Task{Inputs: []plan.Input{joinToken(rs3, "server")}, Script: "drover join $token"}
	)

	const (
		whole  = `{"quorum": true, "members": [{"id": "7", "name": "rs3", "address": "192.0.2.13:7420", "present": true}]}`
		master = `[{"name": "other", "state": "FAULT"}, {"name": "site", "state": "MASTER"}]`
	)
	cluster := func(old, changed string) answers {
		return answers{"cluster": strings.Replace(whole, old, changed, 1), "vrrp": master}
	}
	vrrp := func(state string) answers {
		return answers{"cluster": whole, "vrrp": strings.Replace(master, "MASTER", state, 1)}
	}
	certificate := func(fields string) answers { return answers{"proxy": `{"certificates": [{` + fields + `}]}`} }

	for name, row := range map[string]struct {
		task    plan.Task
		answers answers
		want    string // a part of what run returns; empty for nothing
	}{
		"back as MASTER":   {back, vrrp("MASTER"), ""},
		"back as BACKUP":   {back, vrrp("BACKUP"), ""},
		"back in FAULT":    {back, vrrp("FAULT"), "neither MASTER nor BACKUP"},
		"no director":      {back, answers{"cluster": whole}, "drover vrrp on rs1: no answer"},
		"no agent":         {back, answers{"vrrp": master}, "drover cluster status on rs1: no answer"},
		"no quorum":        {back, cluster(`"quorum": true`, `"quorum": false`), "no quorum"},
		"a machine away":   {back, cluster(`"present": true`, `"present": false`), "rs3 is away"},
		"a silent voter":   {back, cluster(`"present"`, `"vote": "silent", "present"`), "rs3 is away"},
		"MASTER hands":     {handOver, vrrp("MASTER"), "failover site"},
		"BACKUP does not":  {handOver, vrrp("BACKUP"), ""},
		"an unknown state": {handOver, nil, "drover vrrp on rs1: no answer"},

		"dead":                   {isDown, vrrp(""), ""},
		"dead without a quorum":  {isDown, cluster(`"quorum": true`, `"quorum": false`), "drover cluster recover"},
		"dead, and no answer":    {isDown, nil, "no answer"},
		"remove":                 {remove, vrrp(""), "cluster remove 7"},
		"a successor's address":  {remove, cluster("192.0.2.13:", "192.0.2.130:"), ""},
		"a successor's name":     {remove, cluster("rs3", "rs4"), ""},
		"a server takes writes":  {writes, answers{"cluster": whole, "mariadb": `{"servers": [{}, {"writable": true}]}`}, ""},
		"no server takes writes": {writes, answers{"cluster": whole, "mariadb": `{"servers": [{}, {}]}`}, "mariadb failover"},
		"writes are unknown":     {writes, answers{"cluster": whole}, "mariadb status on rs1: no answer"},
		"its tree":               {files, answers{"cluster": whole, "files": `{"trees": [{"origin": "rs3"}]}`}, "files move-origin shop rs1 --force"},
		"another's tree":         {files, answers{"cluster": whole, "files": `{"trees": [{"origin": "rs33"}]}`}, ""},
		"an unknown origin":      {files, answers{"cluster": whole, "files": `{}`}, "rs1 has no tree shop"},
		"the origin writes":      {password, answers{"files": `{"trees": [{"origin": "rs1"}]}`}, "write"},
		"releases follow":        {follow, answers{"files": `{"trees": [{"origin": "rs2"}]}`}, "files move-origin shop-releases rs2"},
		"releases stay":          {follow, answers{"files": `{"trees": [{"origin": "rs1"}]}`}, ""},
		"a receiver does not":    {password, answers{"files": `{"trees": [{"origin": "rs2"}]}`}, ""},

		"no repository":        {backup, nil, "backup run full"},
		"no backup":            {backup, answers{"backup": `[]`}, "backup run full"},
		"backups for old keys": {backup, answers{"backup": `[{}, {"recipients": "age1bb"}]`}, "backup run full"},
		"a backup for the key": {backup, answers{"backup": `[{"recipients": "age1a age1b"}]`}, ""},
		"the same policy":      {r.setAppendOnly(), answers{"backup": `{"days": 30}`}, ""},
		"another policy":       {r.setAppendOnly(), answers{"backup": `{"days": 3}`}, "site 30d"},

		"issued":       {issued, certificate(`"names": ["a.example"], "state": "valid"`), ""},
		"expiring":     {issued, certificate(`"names": ["a.example"], "state": "expiring"`), ""},
		"from a file":  {issued, certificate(`"names": ["a.example"], "state": "valid", "file": "a.pem"`), "no certificate for a.example"},
		"another name": {issued, certificate(`"names": ["b.example"], "state": "valid"`), "no certificate for a.example"},
		"refused":      {issued, certificate(`"names": ["a.example"], "state": "missing", "error": "rate limit"`), "rate limit"},

		"a token": {join, answers{"cluster token": `{"token": "T"}`}, "join T"},
	} {
		got := row.answers.run(t, row.task)
		if (got == "") != (row.want == "") || !strings.Contains(got, row.want) {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
