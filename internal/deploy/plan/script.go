package plan

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// State is the folder in which each machine stores what deploy has done there:
//
//	files/PATH    a copy of each file as it was written
//	pending/PATH  the same, until the file's Then has succeeded
//	done/HASH     the last Version of a task without a Done test
//	undo/NUMBER   a script that takes a change back, until its run has succeeded
const State = "/var/lib/drover/deploy"

// Locks is the folder of the lock files.
const Locks = "/run"

// subshell returns a command that runs script with "set -e" in effect. A shell ignores that option in a condition, so
// callers read $? instead.
func subshell(script string) string { return "(set -e\n" + script + "\n)" }

// test returns commands that run script silently, and set the variable to its exit status.
func test(variable, script string) string {
	return "set +e\n" + subshell(script) + " </dev/null >/dev/null 2>&1\n" + variable + "=$?\nset -e\n"
}

func (e *Engine) stamp(t Task) string {
	return shell.Quote(fmt.Sprintf("%s/done/%.12x", e.State, sha256.Sum256([]byte(t.Title))))
}

func stampText(t Task) string { return shell.Quote(t.Title + "\n" + t.Version) }

func (e *Engine) stampScript(t Task) string {
	return fmt.Sprintf("mkdir -p %s\nprintf %%s %s >%s", shell.Quote(e.State+"/done"), stampText(t), e.stamp(t))
}

// doneScript returns a script that succeeds if the task is not needed.
func (e *Engine) doneScript(t Task) string {
	switch {
	case t.Done != "":
		return t.Done
	case t.File != nil && t.File.Absent:
		return e.variables(t.File) + isRemoved
	case t.File != nil:
		return e.isWritten(t.File) + t.Holds
	case t.runsOnce():
		return "printf %s " + stampText(t) + " | cmp -s - " + e.stamp(t) + "\n" + t.Holds
	}

	return "false"
}

// guardScript returns a script that fails if the task would destroy something.
func (e *Engine) guardScript(t Task) string {
	guard := subshell(cmp.Or(t.Guard, ":")) + "\n"
	if t.File == nil {
		return guard
	}
	return guard + e.isOurs(t.File)
}

// inspectScript returns commands that print a line with "done" or "needed", or "stopped" and the guard's output.
func (e *Engine) inspectScript(t Task) string {
	return test("status", e.doneScript(t)) + `if [ $status = 0 ]; then echo done; else
set +e
found=$(exec </dev/null 2>&1; ` + subshell(e.guardScript(t)) + `)
status=$?
set -e
if [ $status = 0 ]; then echo needed; else printf 'stopped\n%s\n' "$found"; fi
fi
printf '\0'
`
}

// excerpt prints both ends of a failed task's output. A stack trace has its cause at the top.
const excerpt = `cat "$log/shown" "$log/all" | awk 'NR <= 10 { print; next } { last[NR % 15] = $0 }
    END { if (NR > 25) print "[" NR - 25 " more lines]"; for (i = NR > 25 ? NR - 14 : 11; i <= NR; i++) print last[i % 15] }'`

// changeScript returns the script that carries a task out. It goes on to its end if the connection is lost, because it
// writes to files. It holds the task lock meanwhile, which the next run waits for.
// prelude has the commands that come before the task's own.
func (e *Engine) changeScript(t Task, prelude string) string {
	body := t.Script
	switch {
	case t.File != nil && t.File.Absent:
		body = e.removeScript(t.File)
	case t.File != nil:
		body = e.writeScript(t.File)
	case t.runsOnce():
		body = "rm -f " + e.stamp(t) + "\n" + subshell(body)
		if t.Stdin == nil { // a script can't tell whether its stream has broken off
			body += "\n" + e.stampScript(t)
		}
	}

	shown := `"$log/all"`
	if t.Show {
		shown = `"$log/shown"`
	}

	return strings.Join([]string{
		"exec 9>" + shell.Quote(e.Locks+"/drover-deploy.task"),
		"flock -s 9",
		"mkdir -p " + shell.Quote(e.State),
		"log=$(mktemp -d " + shell.Quote(e.Locks+"/drover-deploy.XXXXXX") + ")",
		`trap 'rm -r "$log"' EXIT`,
		`: >"$log/shown"`,
		"set +e",
		subshell(prelude+body) + " 9>&- >>" + shown + ` 2>>"$log/all"`,
		"status=$?",
		"trap '' PIPE",
		`cat "$log/shown"`,
		`[ $status = 0 ] || { ` + excerpt + ` >&2; exit 1; }`,
	}, "\n")
}
