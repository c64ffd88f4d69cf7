package recipe

import (
	"fmt"
	"net"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const mysql = "mysql"

// MySQL reports whether a database server has MySQL installed. Otherwise the site gets MariaDB.
func (r *recipe) MySQL() bool {
	return slices.ContainsFunc(r.Databases, func(m site.Machine) bool { return r.facts[m.Name].Database.Kind == mysql })
}

// Engine returns the name of the database's client, of its block in drover.conf, and of its command in drover.
func (r *recipe) Engine() string {
	if r.MySQL() {
		return mysql
	}
	return "mariadb"
}

// Subnet returns the host part of an account that the machines of the segment may use.
func (r *recipe) Subnet() string {
	prefix := r.facts[r.primary.Name].Prefix.Masked()
	return fmt.Sprintf("%v/%v", prefix.Addr(), net.IP(net.CIDRMask(prefix.Bits(), 32)))
}

// RootPasswordFile returns the file in which backups find the password of the database's root, or
// "" if root needs none.
func (r *recipe) RootPasswordFile() string {
	if !r.facts[r.primary.Name].Database.NeedsPassword {
		return ""
	}
	return "/etc/drover/database.password"
}

// rootPassword brings root's password to each database server, for its agent and its backups.
func (r *recipe) rootPassword() plan.Plan {
	if r.RootPasswordFile() == "" {
		return nil
	}

	return plan.Plan{{Title: "Hand out the password of the database's root", Tasks: each(r.Databases, plan.Task{
		Title:  "store root's password",
		Done:   "[ -s " + r.RootPasswordFile() + " ]",
		Script: vars{"primary": r.primary.Name, "password_file": r.RootPasswordFile()}.script("root-password.sh", "password.sh"),
		Inputs: []plan.Input{
			{Name: "options", Machine: r.primary.Name, Script: "cat /root/.my.cnf"},
			{Name: "password", Machine: r.primary.Name, Script: scripts("root-password.sh") + "root_password"},
		},
	})}}
}

// temporaryFolder keeps MariaDB's temporary tables out of /tmp, which PHP and every user can fill, and which is often small.
// It counts from the server's next start, so it must come before init, which restarts a new server. The owner's own tmpdir
// wins, because this file's name sorts before Debian's.
func (r *recipe) temporaryFolder() plan.Plan {
	if r.MySQL() || r.App == site.Existing {
		return nil
	}

	return plan.Plan{{Title: "Set up the database", Undoable: r.undoable, Tasks: each(r.Databases, plan.Task{
		Title: "keep its temporary tables out of /tmp",
		File: &plan.File{
			Path:    "/etc/mysql/mariadb.conf.d/40-drover-deploy.cnf",
			Content: "# Written by drover deploy.\n[mariadbd]\ntmpdir = /var/tmp\n",
		},
	})}}
}

// database runs init on the primary, on the other old servers, and then on the new ones. When the
// list of servers changes, the old ones need it again, to create and drop the accounts of the
// others.
func (r *recipe) database() plan.Plan {
	if len(r.Databases) == 0 {
		return nil
	}

	replicas := without(r.Databases, r.primary)
	var flags string
	if !r.applied && !slices.ContainsFunc(replicas, r.isManaged) {
		flags = " --primary"
	}

	old := plan.Phase{Title: "Set up the database", Rolling: true}
	if r.isSource(r.primary) {
		old.Tasks = on(r.primary, r.convertTables())
	}
	if r.isSource(r.primary) || r.isRestored(r.primary) {
		flags += " --yes"
	}

	old.Tasks = append(old.Tasks, on(r.primary, r.initDatabase(flags))...)

	fresh := plan.Phase{Title: "Replicate the database"}
	for _, m := range replicas {
		phase := &fresh
		if r.isOld(m) {
			phase = &old
		}

		task := r.initDatabase("")
		if r.hasMoved(m) { // it may be an old primary, and MySQL has the address in its settings
			task = r.initDatabase(fmt.Sprintf(" --yes || { drover %s rejoin; drover %[1]s init --yes; }", r.Engine()))
			task.Retry = settleTime
		}

		phase.Tasks = append(phase.Tasks, on(m, task)...)
	}

	return plan.Plan{old, fresh}
}

func (r *recipe) initDatabase(flags string) plan.Task {
	task := plan.Task{
		Title:  "set up replication",
		Script: fmt.Sprintf("drover %s init%s\ntouch %s\n%s", r.Engine(), flags, replicated, reloadAgent),
	}

	task.Holds = "[ -e " + replicated + " ]\n"
	if !r.MySQL() {
		task.Holds += "[ -s /etc/mysql/mariadb.conf.d/90-drover.cnf ]\n"
	}

	var servers []string
	for _, m := range r.Databases {
		servers = append(servers, fmt.Sprint(m.Name, " ", m.Address))
	}

	slices.Sort(servers)
	task.Version = fmt.Sprint(servers)
	return task
}
