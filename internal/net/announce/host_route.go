package announce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// SetRoutes implements Kernel. It runs ip once for each address family.
func (*Host) SetRoutes(remove, add []Route) (removed, added []Result) {
	all := slices.Concat(remove, add)
	results := make([]Result, len(all))
	for family, ipv6 := range map[string]bool{"-4": false, "-6": true} {
		var commands [][]string
		var owners []int
		for i, r := range all {
			if r.IPv6 == ipv6 {
				commands = append(commands, r.command(i >= len(remove)))
				owners = append(owners, i)
			}
		}

		for j, complaint := range runIP(family, commands) {
			i := owners[j]
			results[i] = routeResult(all[i], i >= len(remove), complaint)
		}
	}

	return results[:len(remove)], results[len(remove):]
}

// command returns the arguments with which ip adds or deletes the route or rule. They include the
// routing protocol number that marks the route as ours. The kernel compares that number, so the
// host's own route to the same destination stays.
func (r Route) command(add bool) []string {
	words := []string{"route", "del", "protocol", cmp.Or(r.Protocol, strconv.Itoa(ownProtocol))}
	if r.Rule {
		words[0] = "rule"
	}
	if add {
		words[1] = r.Verb
	}
	if r.Priority != "" {
		words = append(words, "priority", r.Priority)
	}

	return append(words, r.Args...)
}

// unmarked returns the route or rule as Drover 0.2.0 added it: without a Priority, and with ip's
// default protocol number in place of the number that marks it as ours.
func (r Route) unmarked() Route {
	r.Priority = ""
	if r.Rule {
		r.Protocol = cmp.Or(r.Protocol, "0")
	} else {
		r.Protocol = cmp.Or(r.Protocol, "boot")
	}

	return r
}

func routeResult(r Route, add bool, complaint string) Result {
	verb := "add"
	harmless := []string{"File exists"}
	if !add {
		verb = "delete"
		harmless = []string{"No such process", "No such file or directory", "Cannot find device", "FIB table does not exist"}
	}

	switch {
	case complaint == "":
		return Result{Changed: true}
	case !strings.HasPrefix(complaint, cantRun) && slices.ContainsFunc(harmless, func(s string) bool { return strings.Contains(complaint, s) }):
		return Result{}
	}

	for _, prefix := range []string{"RTNETLINK answers: ", "Error: "} {
		complaint = strings.TrimPrefix(complaint, prefix)
	}

	return Result{Err: fmt.Errorf("%s %s: %s", verb, r, strings.TrimSuffix(complaint, "."))}
}

// runIP runs commands in one ip process, and returns the error message of each, or "" for a success. An argument that
// ip doesn't understand aborts the whole batch; runIP then runs each command in its own process.
func runIP(family string, commands [][]string) []string {
	complaints := make([]string, len(commands))
	if len(commands) > 1 && runBatch(family, commands, complaints) {
		return complaints
	}

	for i, words := range commands {
		out, err := ip("", append([]string{family}, words...)...)
		complaints[i] = ""
		if err != nil {
			complaints[i], _, _ = strings.Cut(cmp.Or(out, cantRun+err.Error()), "\n")
		}
	}

	return complaints
}

const cantRun = "run ip: "

// runBatch runs commands with "ip -batch", and stores the error message of each in complaints. It reports whether ip
// ran them all.
func runBatch(family string, commands [][]string, complaints []string) (complete bool) {
	var script strings.Builder
	for _, words := range commands {
		needsQuotes := func(w string) bool { return w == "" || strings.ContainsAny(w, " \t\r\n#'\"\\") }
		if slices.ContainsFunc(words, needsQuotes) {
			return false // a batch would split it differently
		}
		script.WriteString(strings.Join(words, " ") + "\n")
	}

	out, err := ip(script.String(), family, "-force", "-batch", "-")
	exit, exited := errors.AsType[*exec.ExitError](err)
	if err == nil || !exited || exit.ExitCode() != 1 || out == "" {
		return err == nil
	}

	complaint := ""
	for line := range strings.SplitSeq(out, "\n") {
		var n int
		if _, err := fmt.Sscanf(line, "Command failed -:%d", &n); err == nil && n >= 1 && n <= len(commands) {
			complaints[n-1] = cmp.Or(complaint, line)
			complaint = ""
		} else {
			complaint = cmp.Or(complaint, line)
		}
	}

	return complaint == ""
}

// ipTimeout is the timeout for one run of ip. Address changes have to wait while ip runs.
const ipTimeout = 10 * time.Second

func ip(input string, args ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), ipTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, "ip", args...)
	cmd.Stdin = strings.NewReader(input)
	cmd.Env = append(cmd.Environ(), "LC_ALL=C")
	out, err := cmd.CombinedOutput()

	return strings.TrimSpace(string(out)), err
}
