package recipe

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

const (
	// AgentFile is the agent's configuration on each machine.
	AgentFile = "/etc/drover/drover.conf"

	filesState  = "/var/lib/drover-agent/files"
	reloadAgent = "systemctl start drover-agent\ndrover agent reload\n"

	// replicated marks a database server on which init has succeeded. Until then, its agent must not read the block.
	replicated = "/var/lib/drover/deploy-replicated"

	// settleTime is how long a task waits for something that happens by itself, on a busy machine.
	settleTime = 2 * time.Minute
)

// agents writes drover.conf. On a new site it lacks the backup block, so that no agent backs up an empty site.
func (r *recipe) agents() plan.Plan {
	phase := plan.Phase{Title: "Configure the agents", Undoable: SameMachines(r.Site, r.facts)}
	for _, m := range r.Machines {
		if !m.Has(site.Web) && !m.Has(site.Database) {
			continue // its drover.conf is the one that cluster join writes
		}

		task := plan.Task{Title: "write drover.conf", File: r.agentConfig(m, r.applied)}
		task.File.Then = reloadAgent
		if m.Has(site.Database) {
			task.File.Then = "[ -e " + replicated + " ] || exit 0\n" + reloadAgent
			if !r.applied {
				task.Done = "grep -qs '^backup' " + AgentFile
			}
		}

		if r.App != site.None {
			task.Guard = sshdGuard("root", "the agents sync files", without(r.FileServers, m))
		}

		phase.Tasks = append(phase.Tasks, on(m, task)...)
		if task.Done != "" { // an interrupted run has added the backups, and site.conf may have changed since
			update := plan.Task{Title: "update drover.conf", Done: "! " + task.Done, File: r.agentConfig(m, true)}
			update.File.Then = task.File.Then
			phase.Tasks = append(phase.Tasks, on(m, update)...)
		}
	}

	return plan.Plan{phase}
}

func (r *recipe) agentConfig(m site.Machine, withBackup bool) *plan.File {
	return &plan.File{
		Path:     AgentFile,
		Content:  view{recipe: r, Self: m, WithBackup: withBackup && m.Has(site.Database)}.render("drover.conf"),
		Validate: `drover agent check -f "$new"`,
		Foreign:  `[ "$(tr -d ' \n' <` + AgentFile + `)" = 'cluster{}' ]`,
	}
}

// SSH returns where a machine's sshd listens, as ADDRESS or ADDRESS:PORT.
func (r *recipe) SSH(m site.Machine) string {
	if port := r.sshPort(m); port != 22 {
		return netip.AddrPortFrom(m.Address, port).String()
	}
	return m.Address.String()
}

func (r *recipe) sshPort(m site.Machine) uint16 {
	var ports []uint16
	for _, l := range r.facts[m.Name].Listeners {
		const firstX11, lastX11 = 6010, 6999 // what sshd forwards for sessions
		if l.Program == "sshd" && (l.Port < firstX11 || l.Port > lastX11) {
			ports = append(ports, l.Port)
		}
	}

	if len(ports) == 0 || slices.Contains(ports, 22) {
		return 22
	}

	return slices.Min(ports)
}

// files exchanges the keys for file sync, and waits until each server has all files.
func (r *recipe) files() plan.Plan {
	phase := plan.Phase{Title: "Exchange the keys for file sync"}
	for _, m := range r.FileServers {
		trust := r.trustKeys()
		for _, other := range without(r.FileServers, m) {
			line := cmp.Or(r.facts[other.Name].FilesKey, "no key") + " drover-files:" + other.Name
			trust.Holds += shell.Quote("grep", "-qF", "--", line) + " ~/.ssh/authorized_keys\n"
		}

		trust.Holds += "[ -s " + filesState + "/known_hosts ]\n"
		phase.Tasks = append(phase.Tasks, on(m, trust)...)
	}

	return plan.Plan{phase, r.syncFiles("Sync the files", "wait for the files")}
}

func (r *recipe) trustKeys() plan.Task {
	trust := plan.Task{Title: "trust the other servers' keys", Script: "{\n"}
	for i, m := range r.FileServers {
		name := fmt.Sprint("key", i+1)
		trust.Inputs = append(trust.Inputs, plan.Input{Name: name, Machine: m.Name, Script: "drover files key"})
		trust.Script += fmt.Sprintf("    printf '%%s\\n' \"$%s\"\n", name)
		trust.Version += fmt.Sprintln(m.Name, m.Address, r.facts[m.Name].ID, r.facts[m.Name].HostKey)
	}

	trust.Script += "} | drover files trust\n"
	return trust
}

// syncFiles returns a phase that waits until all servers have all files. Only the origin sends a
// tree that is not shared, and it may have moved, so each server waits for what it sends.
func (r *recipe) syncFiles(title, task string) plan.Phase {
	return plan.Phase{Title: title, Tasks: each(r.FileServers, plan.Task{
		Title:  task,
		Check:  true,
		Retry:  settleTime,
		Script: "drover files sync\n",
	})}
}
