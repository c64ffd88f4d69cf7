package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

const (
	// consoleUser is the UID of the consoles. Neither Debian nor systemd assigns UIDs from its range, so no host user
	// has it.
	consoleUser = 65530
	// consoleAddress is where the relay reaches a console inside its node.
	consoleAddress = "127.0.0.1:8443"
)

// A helper is a process that a lab with consoles runs besides its servers and directors. StopServer leaves it running.
type helper struct {
	Process
	Job     string  `json:"job"`
	Console Console `json:"console,omitzero"`   // of a console's relay
	SiteURL string  `json:"site_url,omitempty"` // of the site's relay
}

// stop ends the helper process. It sends SIGINT first: after SIGTERM alone, an agent would wait for
// its directors to drain it.
func (h helper) stop() error {
	if p, err := os.FindProcess(h.PID); err == nil && h.Alive() {
		_ = p.Signal(os.Interrupt) // it may have just ended
	}
	return h.Process.stop()
}

// A Console says how to reach a director's console from the host.
type Console struct {
	Node        string `json:"node"`
	URL         string `json:"url"`
	Token       string `json:"token,omitempty"` // absent once it is used
	Fingerprint string `json:"fingerprint,omitempty"`
	Error       string `json:"error,omitempty"` // why it does not answer
}

// Consoles returns the URL and the set-up token of each console of the lab.
func (l *Lab) Consoles(ctx context.Context) (consoles []Console) {
	for _, h := range l.helpers {
		if c := h.Console; c.URL != "" {
			if err := l.readConsoleSetup(ctx, &c); err != nil {
				c.Error = err.Error()
			}
			consoles = append(consoles, c)
		}
	}

	return consoles
}

func (l *Lab) readConsoleSetup(ctx context.Context, c *Console) error {
	args := []string{"drover", "console", "setup", "--json"}
	if l.Config.LAMP == nil {
		args = append(args, "--state", l.nodeFile(c.Node, "console"))
	}

	out, err := l.Exec(ctx, c.Node, args...)
	if err != nil {
		return err
	}

	return json.Unmarshal(out, c)
}

func (l *Lab) nodeFile(node, name string) string { return filepath.Join(l.folder, node+"."+name) }

// startHelper starts cmd, a helper process such as a console or an agent, on the lab node h.Node.
// It records the process in the lab's saved state.
func (l *Lab) startHelper(ctx context.Context, h helper, cmd *exec.Cmd) (err error) {
	if h.Process, err = l.spawn(h.Node, l.logFile(h.Node+"."+h.Job), cmd); err != nil {
		return fmt.Errorf("start the %s of %s: %w", h.Job, h.Node, err)
	}
	l.helpers = append(l.helpers, h)
	return l.save(ctx)
}

func job(node, name string) helper { return helper{Process: Process{Node: node}, Job: name} }

func (l *Lab) startConsoles(ctx context.Context) error {
	for _, node := range l.Topology.directors {
		if err := l.startConsole(ctx, node); err != nil {
			return err
		}
	}

	for _, node := range l.Topology.directors {
		for l.readConsoleSetup(ctx, &Console{Node: node}) != nil && ctx.Err() == nil {
			if i := slices.IndexFunc(l.helpers, func(h helper) bool { return !h.Alive() }); i >= 0 {
				h := l.helpers[i]
				return fmt.Errorf("start the %s of %s: %s", h.Job, h.Node, l.lastLog(h.Node+"."+h.Job))
			}
			time.Sleep(50 * time.Millisecond)
		}
	}

	return nil
}

// startConsole runs a console on node as an unprivileged user, as its systemd unit does.
func (l *Lab) startConsole(ctx context.Context, node string) error {
	state := l.nodeFile(node, "console")
	if err := errors.Join(os.Chmod(l.folder, 0o755), os.MkdirAll(state, 0o700), os.Chown(state, consoleUser, consoleUser)); err != nil {
		return err
	}

	program, err := os.Open(l.Config.Program) // it may be in a folder that the console's user can't enter
	if err != nil {
		return err
	}
	defer program.Close()

	return l.startHelper(ctx, job(node, "console"), &exec.Cmd{
		Path:       "/proc/self/fd/3",
		ExtraFiles: []*os.File{program},
		Args: []string{
			"drover", "console", "-l", "--host-name", node, "--state", state,
			"--cert", filepath.Join(state, "console.crt"), "--key", filepath.Join(state, "console.key"),
		},
		Env:         []string{"DROVER_RUN=" + os.Getenv("DROVER_RUN"), "GORACE=" + os.Getenv("GORACE")},
		SysProcAttr: &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: consoleUser, Gid: consoleUser}},
	})
}
