package deploy

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// Status is what "drover deploy status" shows.
type Status struct {
	Problems []string        `json:"problems"` // none means that all is well
	Notices  []string        `json:"notices"`
	Machines []MachineStatus `json:"machines"`
	Releases []ReleaseStatus `json:"releases"`
	Jobs     []JobStatus     `json:"jobs"`
	Backup   time.Time       `json:"backup,omitzero"` // of the newest
}

// MachineStatus is one machine's part of a Status.
type MachineStatus struct {
	Name     string     `json:"name"`
	Address  netip.Addr `json:"address"`
	Answers  bool       `json:"answers"`
	Version  string     `json:"version,omitempty"`
	Director string     `json:"director,omitempty"` // its state in VRRP, or "stopped"
	Database string     `json:"database,omitempty"` // primary, replica or stopped
}

// ReleaseStatus lists the releases of one app.
type ReleaseStatus struct {
	Host    string `json:"host"`
	Current int    `json:"current"`
	Kept    []int  `json:"kept"`

	Sources []ReleaseSource `json:"sources"` // of the kept ones
}

// A ReleaseSource says where a release is from.
type ReleaseSource struct {
	Number   int       `json:"number"`
	Uploaded time.Time `json:"uploaded,omitzero"`
	Commit   string    `json:"commit,omitempty"` // in git, with +changes if the folder differed from that
}

// JobStatus describes the last run of a cron job. It has only the name before the first.
type JobStatus struct {
	Name    string    `json:"name"`
	Machine string    `json:"machine,omitempty"`
	Ended   time.Time `json:"ended,omitzero"`
	Status  int       `json:"status"`
}

const (
	notApplied    = "The site's file has changes that are not applied."
	unfinishedRun = "A run of deploy has not ended. If none is working, run drover deploy apply."
)

const statusScript = `set +e
cat ` + recipe.JobResults + `/* | sed 's/^/job /'
find /run/drover-cron -type f -mmin +5 -printf 'running %f, since %TF %TR\n'
` + asideScript + rotationScript + `[ -n "$(ls ` + plan.State + `/undo)" ] && echo run unfinished
printf 'backups %s\n' "$(timeout 60 drover backup list --json | tr -d '\n')"
printf 'director %s\n' "$(timeout 15 drover status --json | tr -d '\n')"
`

// Status asks each machine that answers.
func (v *Session) Status(ctx context.Context) Status {
	s := Status{Problems: []string{}, Notices: []string{}, Releases: []ReleaseStatus{}, Jobs: []JobStatus{}}
	for _, job := range v.Site.AllJobs() {
		s.Jobs = append(s.Jobs, JobStatus{Name: job.Name})
	}

	answers := make([]string, len(v.contacts))
	facts := factsOf(v.contacts)
	unfinished := unfinishedSwitch(v.Site, v.contacts)

	_ = plan.Each(v.contacts, func(i int, c *contact) error {
		script := statusScript
		if applied := c.facts.Applied; applied != nil {
			m, _ := applied.At(c.Address) // with the roles that it has, and not the roles in the file
			script += "(\n" + recipe.ProblemsScript(*applied, facts, m, unfinished != nil) + ") 2>&1 | sed 's/^/problem /'"
		}

		if c.err == nil {
			answers[i], c.err = c.host.Output(ctx, script)
		}

		return nil
	})

	placeBackups(&v.Site, latest(v.contacts))
	for i, c := range v.contacts {
		s.add(v.Site, c, answers[i])
	}

	if unfinished != nil { // apply would not work while a machine is off
		s.Problems = slices.DeleteFunc(s.Problems, func(text string) bool { return text == unfinishedRun })
		s.Problems = slices.Insert(s.Problems, 0, "The last "+switchAdvice(unfinished))
	}

	for _, job := range s.Jobs {
		if job.Status != 0 {
			s.problem("The job %s has failed on %s, with status %d: see drover deploy logs cron.",
				job.Name, job.Machine, job.Status)
		}
	}

	for _, r := range recipe.Releases(v.Site, facts) {
		release := ReleaseStatus{Host: r.App, Current: r.Current, Kept: r.Kept}
		for _, n := range r.Kept {
			release.Sources = append(release.Sources, ReleaseSource{n, r.Sources[n].Uploaded, r.Sources[n].Commit})
		}

		s.Releases = append(s.Releases, release)
	}

	if c := compare(v.Site, v.contacts); c.older {
		s.Notices = slices.DeleteFunc(s.Notices, func(text string) bool { return text == notApplied })
		s.Notices = append(s.Notices, c.olderAdvice())
	}

	return s
}

func addOnce(list *[]string, text string) {
	if !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}

func (s *Status) problem(format string, args ...any) {
	addOnce(&s.Problems, fmt.Sprintf(format, args...))
}

func (s *Status) add(want site.Site, c *contact, answer string) {
	m := MachineStatus{Name: c.Name, Address: c.Address, Answers: c.err == nil, Version: c.facts.Drover.Version}
	f := c.facts
	defer func() { s.Machines = append(s.Machines, m) }()

	switch {
	case c.err != nil:
		s.problem("%s does not answer: %v", c.Name, c.err)
		return
	case f.Applied == nil && f.OnHold:
		s.problem("A restore has not ended. If none is working, run drover deploy restore again.")
		return
	case f.Applied == nil && f.Removed:
		s.problem("The site was removed from %s. Reinstall that machine before you deploy to it again.", c.Name)
		return
	case f.Applied == nil || f.Applied.VIP != want.VIP:
		s.problem("%s is not in the site: run drover deploy apply.", c.Name)
		return
	case f.Pending != nil:
		s.problem(unfinishedRun)
	case !sameSite(*f.Applied, want):
		addOnce(&s.Notices, notApplied)
	}

	s.addUnits(c)
	if c.Has(site.Database) {
		m.Database = roleOf(f.Database)
		s.addDatabaseGrowth(c)
	}

	var newest time.Time
	for line := range strings.Lines(answer) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), " "); key {
		case "job":
			s.addJob(c.Name, value)
		case "running":
			addOnce(&s.Notices, c.Name+" is still running the job "+value+". Its next runs are skipped.")
		case "aside":
			s.addAside(c.Name, value)
		case "unrotated":
			s.addUnrotated(c)
		case "rotation-failed":
			s.addFailedRotation(c.Name)
		case "problem":
			s.problem("%s: %s", c.Name, value)
		case "run":
			s.problem(unfinishedRun)
		case "backups":
			newest = newestBackup(value)
		case "director":
			if c.Has(site.Director) {
				m.Director = s.addVerdict(c.Name, value)
			}
		}
	}

	s.addBackup(c, newest)
}

// addUnits adds a problem for each service of the site's file that does not run.
func (s *Status) addUnits(c *contact) {
	f := c.facts
	if f.OnHold {
		s.problem("Jobs, mail, alerts and the backups' copy are on hold since the restore. To start them, run: " + goLiveCommand)
		return
	}

	if c.Has(site.Web) && len(s.Jobs) > 0 && !slices.Contains(f.Units, "cron") {
		s.problem("cron does not run on %s: run drover deploy apply.", c.Name)
	}
	if f.Applied.SendsMail(c.Machine) && !slices.Contains(f.Units, "drover-mail") {
		s.problem("%s can't send mail, because drover-mail does not run: run drover deploy apply.", c.Name)
	}
}

// newestBackup returns the time of the newest backup in a list in JSON. It is zero if the list has none, or is no JSON.
func newestBackup(list string) (newest time.Time) {
	var backups []catalog.Backup
	if json.Unmarshal([]byte(list), &backups) != nil {
		return time.Time{}
	}

	for _, b := range backups {
		if b.Time.After(newest) {
			newest = b.Time
		}
	}

	return newest
}

// addBackup adds the newest backup that a machine has listed. The agents' reports are not enough:
// an agent may still use a connection to the repository that a restore could not open.
func (s *Status) addBackup(c *contact, newest time.Time) {
	if newest.After(s.Backup) {
		s.Backup = newest
	}

	applied := c.facts.Applied
	if m, _ := applied.At(c.Address); newest.IsZero() && m.Has(site.Database) && applied.App != site.None {
		s.problem(`%s can't list any backup: run "drover backup list" there to see why.`, c.Name)
	}
}

func roleOf(d survey.Database) string {
	switch {
	case !d.Running:
		return "stopped"
	case d.Writable:
		return "primary"
	}

	return "replica"
}

func (s *Status) addJob(machine, line string) {
	run := JobStatus{Machine: machine}
	seconds := int64(0)
	_, _ = fmt.Sscan(line, &run.Name, &seconds, &run.Status)
	run.Ended = time.Unix(seconds, 0)
	for i, job := range s.Jobs {
		if job.Name == run.Name && run.Ended.After(job.Ended) {
			s.Jobs[i] = run
		}
	}
}

// addVerdict adds a director's problems, unless another has named them, and returns its state.
func (s *Status) addVerdict(machine, text string) string {
	var snapshot status.Snapshot
	if json.Unmarshal([]byte(text), &snapshot) != nil || len(snapshot.VRRP) == 0 {
		s.problem("The director on %s does not answer: run drover deploy apply.", machine)
		return "stopped"
	}

	for _, p := range snapshot.Verdict.Problems {
		if problem.OfScheduledWork(p.Code) { // Status has read those results itself
			continue
		}

		list := &s.Problems
		if p.Level == status.Notice {
			list = &s.Notices
		}
		if !slices.ContainsFunc(*list, func(known string) bool { return strings.HasPrefix(known, p.What+": ") }) {
			*list = append(*list, p.What+": "+strings.TrimPrefix(p.Why+"; ", "; ")+p.Advice+".")
		}
	}

	return host.Printable(snapshot.VRRP[0].State)
}
