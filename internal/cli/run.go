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

// Run runs a command line in env. args[0] is the program's name. Run returns the exit status: 0 for success, 1 for an
// error, and 2 for wrong usage. Some commands, such as ipvsadm and `status --nagios`, have statuses of their own.
func Run(env *ui.Env, args []string) int {
	if status, ok := runByName(env, args); ok {
		return status
	}

	if errTimeZone != nil {
		fmt.Fprintf(env.Stderr, "warning: %v\n", errTimeZone)
	}

	root := newRootCommand(env)
	args = splitPasted(root, args[1:])
	if len(args) > 0 && warnsOfArguments(args[0]) {
		input.WarnOfArguments(env.Stderr, "drover", args)
	}

	root.SetArgs(args)
	cmd, err := root.ExecuteC()
	if err != nil {
		return reportError(env, cmd, args, err)
	}

	return 0
}

// warnsOfArguments reports whether Run warns of pasted characters, such as curly quotes, in a command's arguments.
func warnsOfArguments(command string) bool {
	// ipvsadm prints its own warnings, and lock passes its arguments on to another program.
	if command == "ipvsadm" || command == "lock" {
		return false
	}
	return !strings.HasPrefix(command, cobra.ShellCompRequestCmd)
}

// reportError prints the error of a command, and returns the exit status.
func reportError(env *ui.Env, cmd *cobra.Command, args []string, err error) int {
	status := 1
	if e, ok := errors.AsType[*exit.Error](err); ok {
		status = e.Status
		err = e.Err
	}
	if err == nil {
		return status
	}

	err = withAdvice(cmd, err, os.Geteuid() == 0)

	// Nagios would take the statuses 1 and 2 for WARNING and CRITICAL.
	if cmd.CommandPath() == "drover status" && statuscmd.WantsNagios(args) {
		return statuscmd.PrintNagiosUnknown(env.Stdout, err)
	}

	fmt.Fprintf(env.Stderr, "drover: %s\n", input.ClipLines(err.Error()))
	return status
}
