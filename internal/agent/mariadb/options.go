package mariadb

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// readOptions returns the options that my_print_defaults finds, which follows !include as MariaDB's programs do.
func readOptions(ctx context.Context, args ...string) ([]string, error) {
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, "my_print_defaults", args...)
	cmd.Stdout = &out

	if err := run(cmd); err != nil {
		return nil, err
	}

	return strings.Split(out.String(), "\n"), nil
}

// lastOption returns the last value of the option name in args, which may spell it like --loose-skip_slave_start=1.
// name must use dashes, not underscores.
func lastOption(args []string, name string) (value string, found bool) {
	for _, arg := range args {
		key, v, _ := strings.Cut(arg, "=")
		key = strings.ReplaceAll(key, "_", "-")
		if key == "--"+name || key == "--loose-"+name {
			value = v
			found = true
		}
	}

	return value, found
}

// startOptions returns the options of the running server with this pid file: first from these
// groups of its option files, then from its command line.
func startOptions(ctx context.Context, pidFile string, groups ...string) ([]string, error) {
	var pid int
	text, err := os.ReadFile(pidFile)
	if err == nil {
		_, err = fmt.Sscan(string(text), &pid)
	}
	if err == nil {
		text, err = os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	}
	if err != nil {
		return nil, fmt.Errorf("find MariaDB's process: %w", err)
	}

	args := strings.Split(string(text), "\x00")
	var which []string
	for _, arg := range args {
		if arg == "--no-defaults" || strings.HasPrefix(arg, "--defaults-") {
			which = append(which, arg)
		}
	}

	options, err := readOptions(ctx, append(which, groups...)...)
	return append(options, args...), err
}

// skipsSlaveStart returns ON or OFF for the option skip-slave-start, which MariaDB does not show as a variable.
func skipsSlaveStart(options []string) string {
	value, found := lastOption(options, "skip-slave-start")
	value = strings.ToUpper(value)
	if !found || value == "0" || value == "OFF" || value == "FALSE" {
		return "OFF"
	}
	return "ON"
}
