package verdict

import (
	"maps"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// arpCure matches the two commands that stop an ARP leak. An interface's name is a plain word, or is in single quotes.
var arpCure = lazy.Compile(`^(?:` +
	`sysctl -w(?: (?:net[./]ipv4[./]conf[./][\w./:@-]+[./]arp_\w+|'net[./]ipv4[./]conf[./][^'"]+[./]arp_\w+')=\d)+|` +
	`ip address delete [\da-f.:]+/\d+ dev (?:[\w.:@-]+|'[^'"]+'))$`)

// agentCommands has, for each fault that comes with a command, the forms that agents send and the
// one that replaces others.
var agentCommands = map[status.Code]struct {
	form      *lazy.Regexp
	otherwise string
}{
	status.AnswersARP:   {arpCure, "drover doctor"},
	status.AnnouncesARP: {arpCure, "drover doctor"},
	status.DiskFull:     {lazy.Compile(`^df -[hi]$`), "df"},
}

// fromAgent returns a copy of a fault's values that names the machine, and has no command but a
// known one. Operators paste commands into a root shell, and an agent chooses its own name, so it
// could pose as a director.
func fromAgent(m *status.Machine, f status.Fault) status.Values {
	values := status.Values{}
	maps.Copy(values, f.Values)
	values["machine"] = m.Name
	delete(values, "machine"+problem.InChinese)
	delete(values, "command"+problem.InChinese)

	if known, ok := agentCommands[f.Code]; !ok {
		delete(values, "command")
	} else if !known.form.MatchString(values["command"]) {
		values["command"] = known.otherwise
	}

	return values
}
