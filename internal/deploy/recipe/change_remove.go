package recipe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

const (
	directorFile = "/etc/keepalived/keepalived.conf"
	isNoMember   = "! " + isMember
)

// retire takes a running machine out without a failed request. Its files and its database stay on its disk.
func (r *recipe) retire(m site.Machine) plan.Plan {
	self := site.Machine{Name: LeavingName(m)}
	var tasks []plan.Task
	add := func(t plan.Task) {
		t.Done = "if " + isNoMember + "; then exit 0; fi\n" + cmp.Or(t.Done, "false")
		tasks = append(tasks, on(self, t)...)
	}

	if m.Has(site.Database) {
		add(plan.Task{
			Title:  "hand the database over to " + r.primary.Name,
			Done:   "! " + r.takesWrites(),
			Retry:  settleTime,
			Script: fmt.Sprintf("drover %s switchover --to %s\n", r.Engine(), quote(r.primary.Name)),
		})
	}

	if m.Has(site.Web) || m.Has(site.Database) {
		add(plan.Task{
			Title:  "let its connections end",
			Retry:  settleTime,
			Script: "rm -f " + cronFile + "\n",
			Func:   r.drain(handOverAndDrain, noDirector), // it may have failed to join
			Manual: "rm -f " + cronFile + "\n" + handOverAndDrain,
		})

		if r.App != site.None {
			task := r.moveOrigins("hand the files over to "+r.origin.Name, m, "")
			task.Retry = settleTime
			task.Script = "drover files sync\n"
			task.Manual = task.Script + task.Manual
			add(task)
		}
	}

	if m.Has(site.Director) {
		add(handOverVIPs())
		add(plan.Task{
			Title:  "stop the director",
			Done:   "! systemctl --quiet is-active drover",
			Script: "systemctl disable --now drover drover-console\n",
		})
	}

	var last []plan.Task
	if m.Has(site.Database) && len(r.Databases) == 1 {
		last = append(last, plan.Task{
			Title:  "let the primary commit alone",
			Done:   isNoMember,
			Script: "drover " + r.Engine() + " alone\n",
		})
	}

	last = append(last,
		plan.Task{Title: "leave the cluster", Done: isNoMember, Retry: settleTime, Script: "drover cluster leave\n"},
		plan.Task{Title: "stop Drover, and keep the data", Done: "false", Script: r.retireScript(m)},
	)

	return plan.Plan{
		{Title: "Take " + m.Name + " out of service", Tasks: tasks},
		{Title: "Take " + m.Name + " out of the pools", Rolling: true, Tasks: r.leaveOutOfPools(m)},
		{Title: "Remove " + m.Name, Tasks: on(self, last...)},
	}
}

// retireScript returns the script that stops all that deploy has started on a machine.
func (r *recipe) retireScript(m site.Machine) string {
	v := vars{"engine": "", "is_director": m.Has(site.Director), "is_store": m.Has(site.Backup)}
	if m.Has(site.Database) {
		v["engine"] = r.Engine()
	}

	return v.script("retire.sh")
}

// removeDead removes a machine that does not answer. Its last step ends the machine's membership,
// after which no step is needed.
func (r *recipe) removeDead(dead site.Machine) plan.Plan {
	confirm := on(r.Directors[0], plan.Task{
		Title:     "find that it is down",
		Check:     true,
		Guard:     vars{"name": dead.Name, "address": dead.Address, "destination": dead.Destination()}.script("dead-guard.sh"),
		GuardFunc: hasQuorumWithout(dead),
	})

	var takeOver []plan.Task
	if dead.Has(site.Database) {
		takeOver = on(r.primary, r.takeOverDatabase("see that a server takes writes"))
	}
	if len(r.FileServers) > 0 && (dead.Has(site.Web) || dead.Has(site.Database)) {
		takeOver = append(takeOver, on(r.origin, r.moveOrigins("take over the files", dead, " --force"))...)
	}
	takeOver = append(takeOver, r.leaveOutOfPools(dead)...)

	remove := on(r.Directors[0], plan.Task{
		Title:  "remove " + dead.Name + " from the cluster",
		Retry:  settleTime,
		Func:   removeMember(dead),
		Manual: "drover cluster remove " + dead.Name,
	})

	isRemoved := func(ctx context.Context, m plan.Remote) (bool, error) {
		id, err := memberID(ctx, m, dead)
		return err == nil && id == "", nil // the plan may yet have to start this machine's agent
	}
	for _, tasks := range [][]plan.Task{confirm, takeOver, remove} {
		for i := range tasks {
			tasks[i].Skip = isRemoved
		}
	}

	return plan.Plan{
		{Title: "Look for " + dead.Name, Tasks: confirm},
		{Title: "Take over from " + dead.Name + ", which does not answer", Rolling: true, Tasks: takeOver},
		{Title: "Remove " + dead.Name, Tasks: remove},
	}
}

// memberID returns a machine's ID in the cluster, or "" if it is no member. A successor may have its name or its
// address, but not both.
func memberID(ctx context.Context, m plan.Remote, machine site.Machine) (string, error) {
	c, err := clusterStatus(ctx, m)
	for _, member := range c.Members {
		if member.Name == machine.Name && strings.HasPrefix(member.Address, machine.Address.String()+":") {
			return member.ID, nil
		}
	}

	return "", err
}

func removeMember(machine site.Machine) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		id, err := memberID(ctx, m, machine)
		if err != nil || id == "" {
			return err
		}

		return change("drover cluster remove "+quote(id))(ctx, m)
	}
}

func hasQuorumWithout(dead site.Machine) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		c, err := clusterStatus(ctx, m)
		if err != nil || c.Quorum {
			return err
		}

		return fmt.Errorf("the cluster has no quorum without %s.\nIf %[1]s is really down, run here: drover cluster recover", dead.Name)
	}
}

// takesWrites returns a test for the primary.
func (r *recipe) takesWrites() string {
	return `[ "$(` + r.Engine() + ` -NBe 'SELECT @@read_only + 0')" = 0 ]`
}

// takeOverDatabase returns a task with the guide's commands for a dead server. failover refuses if it could lose a commit.
func (r *recipe) takeOverDatabase(title string) plan.Task {
	command := "drover " + r.Engine()

	var alone string
	if len(r.Databases) == 1 {
		alone = command + " alone --force\n"
	}

	takeOver := func(ctx context.Context, m plan.Remote) error {
		s, err := plan.Fetch[wire.DatabaseStatus](ctx, m, command+" status")
		if err != nil {
			return err
		}

		script := ":\n"
		if !slices.ContainsFunc(s.Servers, func(server wire.DatabaseServer) bool { return server.Writable }) {
			script = command + " failover\n"
		}

		return change(script+alone)(ctx, m)
	}

	return plan.Task{
		Title:  title,
		Retry:  settleTime,
		Func:   takeOver,
		Manual: "# If no server takes writes:\n" + command + " failover\n" + alone,
	}
}

// moveOrigins returns a task that moves each tree whose origin is the machine from.
func (r *recipe) moveOrigins(title string, from site.Machine, flags string) plan.Task {
	trees := r.Trees()
	command := func(t tree) string {
		return shell.Quote("drover", "files", "move-origin", t.Name, r.origin.Name) + flags + "\n"
	}

	task := plan.Task{Title: title, Manual: "# For each tree whose origin is " + from.Name + ":\n"}
	for _, t := range trees {
		task.Manual += command(t)
	}

	task.Func = func(ctx context.Context, m plan.Remote) error {
		config, err := m.Output(ctx, "[ ! -e "+AgentFile+" ] || cat "+AgentFile)
		if err != nil {
			return err
		}

		for _, t := range trees {
			if !strings.Contains(config, "tree "+t.Name+" {") { // this run is about to add it
				continue
			}

			origin, err := originOf(ctx, m, t.Name)
			if err == nil && origin == from.Name {
				err = change(command(t))(ctx, m)
			}
			if err != nil {
				return err
			}
		}

		return nil
	}

	return task
}

// leaveOutOfPools writes the directors' files without m. New machines enter them later, when they can serve.
func (r *recipe) leaveOutOfPools(m site.Machine) (tasks []plan.Task) {
	for _, t := range r.directors()[0].Tasks {
		if t.File != nil {
			t.Title = "leave " + m.Name + " out of keepalived.conf"
			t.Done = fmt.Sprintf("[ ! -e %s/pending%s ]\n! grep -qwF %v %[2]s", plan.State, directorFile, m.Address)

			if slices.Contains(r.Keep, directorFile) {
				t.File = nil
				t.Guard = "echo " + quote(fmt.Sprintf("%s is yours, and still lists %v.\n"+
					"Run drover agent drain on %s, delete its lines, and run: drover reload", directorFile, m.Address, m.Name)) + "\nexit 1"
			}

			tasks = append(tasks, t)
		}
	}

	return tasks
}
