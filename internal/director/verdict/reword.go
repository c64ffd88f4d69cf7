package verdict

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// An agent words its faults for an operator who is logged in on its machine. These patterns match those words, which
// agents of every release send.
var (
	bareCommand = lazy.Compile(`(?:run:|needs:|see) (drover [^;]+)$`)
	placed      = lazy.Compile(`\bon (\S+), run: (drover mariadb \w+(?: --\w+)?)`)
	deletions   = lazy.Compile(`^(\d+) of (\d+) files were deleted on \S+ The other servers still have (\d+) of them`)
)

// reword adapts the values of an agent's fault for a reader on another machine.
func reword(code status.Code, values status.Values) {
	switch code {
	case status.DatabaseStopped, status.DatabaseAtRisk:
		values["advice"] = placeCure(values)
	case status.FilesPaused:
		splitPause(values)
	}
}

// placeCure returns the advice for a database fault, with the machine on which to run its command.
func placeCure(values status.Values) string {
	cure, machine := values["advice"], values["server"]
	if values["kind"] == noPrimary { // that server is gone
		machine = values["machine"]
	}
	if placed.MatchString(cure) {
		return placed.ReplaceAllString(cure, `run "$2" on $1`)
	}

	at := bareCommand.FindStringSubmatchIndex(cure)
	if at == nil {
		return cure
	}

	return fmt.Sprintf(`%s "%s" on %s`, strings.TrimRight(cure[:at[2]], ": "), cure[at[2]:], machine)
}

// noPrimary is the kind of the database fault that says that the last primary is gone.
const noPrimary = "NO_PRIMARY"

// splitPause separates the reason for paused deletions from the commands that end the pause.
func splitPause(values status.Values) {
	set := func(name, english, chinese string, args ...any) {
		values[name] = fmt.Sprintf(english, args...)
		values[name+problem.InChinese] = fmt.Sprintf(chinese, args...)
	}

	n := deletions.FindStringSubmatch(values["reason"])
	if n == nil {
		values["reason"], _, _ = strings.Cut(values["reason"], ". To ")
		set("advice", `to move them to the trash, run "drover files heal %s" on %s`,
			`如需移入回收站，请在 %[2]s 上运行 "drover files heal %[1]s"`, shell.Quote(values["tree"]), values["machine"])
		return
	}

	values["count"] = n[3]
	set("reason", "%s of %s files were deleted there", "%[2]s 个文件中有 %[1]s 个被删除", n[1], n[2])
	set("advice", `on %s, run "drover files heal %s" to bring them back, or "drover files confirm %[2]s" to delete them everywhere`,
		`请在 %s 上运行 "drover files heal %s" 找回它们，或运行 "drover files confirm %[2]s" 在所有服务器上删除`, values["machine"], shell.Quote(values["tree"]))
}
