package recipe

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/test/must"
)

// replaceFirst returns the change in which a new machine takes the line and the name of rs1, the primary.
func replaceFirst(machines int, answers bool) Change {
	s := newScene(site.WordPress, machines)
	s.deployed("rs1")
	old := s.Machines[0]
	s.Machines = slices.Clone(s.Machines)
	s.add()

	fresh := s.Machines[machines]
	s.Machines[0].Address = fresh.Address
	s.facts["rs1"] = s.facts[fresh.Name]
	s.Machines = s.Machines[:machines]

	return Change{Site: s.Site, Facts: s.facts, Leaving: []Leaving{{old, answers}}}
}

// steps returns a change's tasks between the repairs and Build's, and checks that a shell can parse them.
func steps(t *testing.T, c Change) (titles []string) {
	t.Helper()

	p, err := c.Plan()
	must.NoError(t, err)

	var scripts strings.Builder
	for _, phase := range p[1:slices.IndexFunc(p, func(p plan.Phase) bool { return p.Tasks[0].Title == "install packages" })] {
		for _, machine := range plan.Machines(phase.Tasks) {
			for _, task := range phase.Tasks {
				if task.Machine == machine {
					titles = append(titles, machine+": "+task.Title)
					fmt.Fprintln(&scripts, task.Done+"\n"+task.Guard+"\n"+task.Script)
				}
			}
		}
	}

	if out, err := exec.Command("sh", "-nc", scripts.String()).CombinedOutput(); err != nil {
		t.Errorf("%s in:\n%s", out, &scripts)
	}

	return titles
}

func TestRemovalOrder(t *testing.T) {
	for answers, want := range map[bool][]string{
		true: {
			"rs1 (leaving): hand the database over to rs2", "rs1 (leaving): let its connections end",
			"rs1 (leaving): hand the files over to rs2", "rs1 (leaving): hand the VIPs over", "rs1 (leaving): stop the director",
			"rs2: leave rs1 out of keepalived.conf", "rs1 (leaving): let the primary commit alone",
			"rs1 (leaving): leave the cluster", "rs1 (leaving): stop Drover, and keep the data",
		},
		false: {
			"rs2: find that it is down", "rs2: see that a server takes writes", "rs2: take over the files",
			"rs2: leave rs1 out of keepalived.conf", "rs2: remove rs1 from the cluster",
		},
	} {
		if diff := cmp.Diff(want, steps(t, replaceFirst(2, answers))); diff != "" {
			t.Errorf("answers %v: %s", answers, diff)
		}
	}
}

func TestPrintedRemovalSyncsBeforeItMovesTheOrigin(t *testing.T) {
	p, err := replaceFirst(2, true).Plan()
	must.NoError(t, err)

	commands := find(t, p, "hand the files over to rs2").Manual
	if !strings.HasPrefix(commands, "drover files sync\n") || !strings.Contains(commands, "move-origin blog rs2") {
		t.Errorf("got %q", commands)
	}
}

// A successor is empty: it must not be the origin, and enters the pools only with the last keepalived.conf.
func TestSuccessorComesLast(t *testing.T) {
	p, err := replaceFirst(3, true).Plan()
	must.NoError(t, err)

	var inPools []bool
	for _, phase := range p {
		for _, task := range phase.Tasks {
			switch {
			case task.File == nil:
			case task.File.Path == AgentFile && !strings.Contains(task.File.Content, "origin rs2\n"):
				t.Errorf("%s gets:\n%s", task.Machine, task.File.Content)
			case task.File.Path == directorFile && task.Machine == "rs2":
				inPools = append(inPools, strings.Contains(task.File.Content, "192.0.2.14 80"))
			}
		}
	}

	if diff := cmp.Diff([]bool{false, false, true}, inPools); diff != "" {
		t.Error(diff)
	}
}

func TestLastDirectorStays(t *testing.T) {
	c := replaceFirst(3, true)
	c.Site.Machines[1].Roles = []site.Role{site.Web, site.Database}
	_, err := c.Plan()
	if err == nil || !strings.Contains(err.Error(), "rs1 is the last machine with the role director") {
		t.Errorf("got %v", err)
	}
}

// A server that has lost its VIP still passes its checks, so it must not stay in a file that deploy can't write.
func TestKeptFileStopsRemoval(t *testing.T) {
	c := replaceFirst(3, true)
	c.Site.Keep = []string{directorFile}
	p, err := c.Plan()
	must.NoError(t, err)
	if task := p[2].Tasks[0]; task.File != nil || !strings.Contains(task.Guard, "still lists 192.0.2.11") {
		t.Errorf("got %+v", task)
	}
}

func TestUpgradeOrder(t *testing.T) {
	s := newScene(site.WordPress, 3)
	s.deployed("rs1")
	got := slices.DeleteFunc(steps(t, Change{Site: s.Site, Facts: s.facts, Upgrades: each(s.Machines, plan.Task{Title: "install"})}),
		func(title string) bool { return strings.Contains(title, "wait") })

	const check = ": check that the director would keep its VIPs"
	want := []string{"rs2" + check, "rs1" + check, "rs3: install", "rs2: hand the VIPs over", "rs2: install", "rs1: hand the VIPs over", "rs1: install"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// The moved primary still says that it takes writes, but rs2 has replaced it.
func TestMovedPrimary(t *testing.T) {
	s := newScene(site.WordPress, 3)
	s.deployed("rs2")
	f := s.facts["rs1"]
	f.MovedFrom = s.VIP.Prev()
	f.Database.Writable = true
	s.facts["rs1"] = f

	r := newRecipe(s.Site, s.facts)
	var got []string
	for _, phase := range slices.Concat(r.moveMembers(), r.moveDatabases(), r.database()) {
		for _, task := range phase.Tasks {
			got = append(got, task.Machine+" "+strings.Fields(task.Title)[0]+strings.Repeat(" rejoin", strings.Count(task.Script, "rejoin")))
		}
	}

	if diff := cmp.Diff("rs1 move, rs1 let, rs2 let, rs3 let, rs2 see, rs2 set, rs1 set rejoin, rs3 set", strings.Join(got, ", ")); diff != "" {
		t.Error(diff)
	}
}
