// Command drover is a Linux Virtual Server cluster in one program: the director and its BPF data path, ipvsadm, the
// agent for real servers, the web console, and a lab to try them in.
package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/director/nameserver"
	"github.com/drover-lvs/drover/internal/net/bgp"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// An exitError makes the program exit with the given status. err, if not nil, has not been printed yet.
type exitError struct {
	status int
	err    error
}

func (e *exitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit status %d", e.status)
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

func main() {
	useTimeZone()
	privsep.Main(nameserver.Worker, bgp.Worker, proxyHelper)
	env := systemEnv()
	env.mayDropRoot = true
	os.Exit(run(env, os.Args))
}

// useTimeZone makes local times agree with those of date(1), whatever form TZ has. It must run before any goroutine starts.
func useTimeZone() {
	if tz := os.Getenv("TZ"); tz != "" {
		time.Local, errTimeZone = walltime.Zone(tz)
	}
}

// errTimeZone is why local times are in UTC although TZ is set, or nil.
var errTimeZone error

// run runs a command line in env. It returns the exit status: 0 for success, 1 for an error, 2 for wrong usage, and
// their own for ipvsadm and `status --nagios`.
func run(env *environment, args []string) int {
	if status, ok := runByName(env, args); ok {
		return status
	}
	if errTimeZone != nil {
		fmt.Fprintf(env.stderr, "warning: %v\n", errTimeZone)
	}
	root := newRootCommand(env)
	args = splitPasted(root, args[1:])
	if len(args) > 0 && args[0] != "ipvsadm" && args[0] != "lock" && !strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) { // ipvsadm warns itself; lock passes its arguments on
		input.WarnOfArguments(env.stderr, "drover", args)
	}
	root.SetArgs(args)
	cmd, err := root.ExecuteC()
	if err == nil {
		return 0
	}
	status := 1
	if e, ok := errors.AsType[*exitError](err); ok {
		status, err = e.status, e.err
	}
	if err != nil && cmd.CommandPath() == "drover status" && wantsNagios(args) {
		return printNagiosUnknown(env.stdout, withAdvice(cmd, err, os.Geteuid() == 0))
	}
	if err != nil {
		fmt.Fprintf(env.stderr, "drover: %s\n", input.ClipLines(withAdvice(cmd, err, os.Geteuid() == 0).Error()))
	}
	return status
}

func newRootCommand(env *environment) *cobra.Command {
	root := &cobra.Command{
		Use:           "drover",
		Short:         "A Linux Virtual Server cluster in one program",
		Version:       programVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("drover {{.Version}}\n")
	root.SetIn(env.stdin)
	root.SetOut(env.stdout)
	root.SetErr(env.stderr)
	root.AddCommand(commands(env)...)
	installHelp(root)
	completeValues(root)
	return root
}

// runLine implements datapathcmd.Runner.
func runLine(env *environment, words []string) error {
	if words == nil {
		return nil
	}
	root := newRootCommand(env)
	root.SetArgs(words)
	return root.Execute()
}
