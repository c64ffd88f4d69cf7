package lab

import (
	"context"
	"slices"
	"strings"
)

// rebootHook returns the environment variable with the command that a machine's boot script runs after `reboot`: its
// words, one on each line. The script adds its own PID.
func (l *Lab) rebootHook(node string) string {
	return "ON_REBOOT=" + strings.Join([]string{l.Config.Program, "lab", "reboot", l.Config.Name, node}, "\n")
}

// Reboot implements `drover lab reboot`. It boots a machine again that has shut down for a reboot,
// and whose boot script has this PID. It does nothing if the machine was stopped or started in the
// meantime.
func (l *Lab) Reboot(ctx context.Context, node string, pid int) error {
	return l.changeServer(node, func() error {
		isBootScript := func(p Process) bool { return p.Node == node && p.PID == pid && p.Alive() }
		if !slices.ContainsFunc(l.processes, isBootScript) {
			return nil
		}

		if err := l.powerOff(node); err != nil {
			return err
		}

		l.forget(node)
		return l.powerOn(ctx, node)
	})
}
