package recipe

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/deploy/plan"
)

const (
	cronFile   = wire.Crontab
	cronScript = "/usr/local/share/drover/cron"
	// JobResults is the folder in which a server notes the time and exit status of each job's last run there.
	JobResults = wire.JobResults
)

// CronScript is for the templates.
func (*recipe) CronScript() string { return cronScript }

// asApp returns the line that runs a command of the owner's as www-data. The pipe is that user's,
// so it can open /dev/stderr.
func asApp(command string) string {
	return `runuser -u www-data -- bash -o pipefail -c 'sh -c "$0" 2>&1 </dev/null | cat' ` + quote(command)
}

// jobsScript returns the script that cron runs with a job's name.
func (r *recipe) jobsScript() string {
	var text strings.Builder
	text.WriteString(scriptHeader + "run_job() {\n    case $1 in\n")

	for _, a := range r.Apps {
		for _, job := range a.Jobs {
			fmt.Fprintf(&text, "    '%s')\n        %s &&\n            %s ;;\n", job.Name, a.Enter(), asApp(job.Command))
		}
	}

	text.WriteString("    *) exit 1 ;;\n    esac\n}\n\n")
	return text.String() + vars{"results": JobResults, "catch_up": catchUpScript}.script("cron.sh")
}

// cron installs the jobs on every web server. The one that gets a job's lock runs it. The commands
// are in a script, because a crontab treats % as a newline, and limits the length of a line.
func (r *recipe) cron() plan.Plan {
	wanted := len(r.AllJobs()) > 0
	tasks := []plan.Task{
		optional("the jobs' script", wanted, plan.Task{File: &plan.File{
			Path:    cronScript,
			Mode:    0o755,
			Content: r.jobsScript(),
		}}),
		optional("the crontab", wanted, plan.Task{File: &plan.File{
			Path:    cronFile,
			Mode:    0o644,
			Owner:   "root:root",
			Content: r.render("crontab", r.origin),
		}}),
	}

	if wanted {
		tasks = append(tasks, unit("start cron", "cron"))
	}

	return plan.Plan{{Title: "Schedule the jobs", Undoable: r.undoable, Tasks: each(only(r.Web, r.serves), tasks...)}}
}
