// Package cli is the command line of drover. It joins the commands into one tree, runs a command, and turns its error
// into an exit status.
//
// Each family of commands is a package below this one, with a name that ends in "cmd". The other packages there hold
// what the families share. The tests that need the whole tree are here, so that they share one test program.
package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/proxycmd"
	"github.com/drover-lvs/drover/internal/cli/statuscmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/director/nameserver"
	"github.com/drover-lvs/drover/internal/net/bgp"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

// Main runs the command line of this process, and returns the exit status. In a process that was started as a daemon's
// worker or helper, Main does that job instead, and does not return.
func Main() int {
	useTimeZone()
	privsep.Main(nameserver.Worker, bgp.Worker, proxycmd.Helper)

	env := ui.SystemEnv()
	env.MayDropRoot = true
	return Run(env, os.Args)
}

// Run runs a command line in env. It returns the exit status: 0 for success, 1 for an error, 2 for wrong usage, and
// their own for ipvsadm and `status --nagios`.
func Run(env *ui.Env, args []string) int {
	if status, ok := runByName(env, args); ok {
		return status
	}

	if errTimeZone != nil {
		fmt.Fprintf(env.Stderr, "warning: %v\n", errTimeZone)
	}

	root := newRootCommandCommand(env)
	args = splitPasted(root, args[1:])
	if len(args) > 0 && args[0] != "ipvsadm" && args[0] != "lock" && !strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) { // ipvsadm warns itself; lock passes its arguments on
		input.WarnOfArguments(env.Stderr, "drover", args)
	}

	root.SetArgs(args)

	cmd, err := root.ExecuteC()
	if err == nil {
		return 0
	}

	status := 1
	if e, ok := errors.AsType[*exit.Error](err); ok {
		status = e.Status
		err = e.Err
	}
	if err != nil && cmd.CommandPath() == "drover status" && statuscmd.WantsNagios(args) {
		return statuscmd.PrintNagiosUnknown(env.Stdout, withAdvice(cmd, err, os.Geteuid() == 0))
	}
	if err != nil {
		fmt.Fprintf(env.Stderr, "drover: %s\n", input.ClipLines(withAdvice(cmd, err, os.Geteuid() == 0).Error()))
	}

	return status
}
