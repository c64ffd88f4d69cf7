package privsep

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	// workerUser is the user of workers, if it exists. The packages create it.
	workerUser   = "drover-worker"
	startTimeout = 20 * time.Second

	ping Method[None, None] = "ping"
)

// WorkerUser returns the user of workers on this host, and its name for messages.
func WorkerUser() (_ User, name string) {
	if user, err := LookupUser(workerUser); err == nil {
		return user, workerUser
	}
	return Nobody, "user 65534, or to " + workerUser + " once the package has created it"
}

// A Worker is a child that drops all privileges before it does anything. S is the type of its settings.
type Worker[S any] struct {
	Name  string // for ps; at most 15 bytes
	SetUp func(S, Handlers) error
}

type workerSettings[S any] struct {
	Settings S
	Timeout  time.Duration
}

// Start starts a worker. It ends with this process, and also if either of the two hangs for longer than timeout.
func (w Worker[S]) Start(settings S, timeout time.Duration) (*Process, error) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()

	p, err := start(ctx, w.Name, &workerSettings[S]{settings, timeout}, func(cmd *exec.Cmd) {
		cmd.Dir = "/"
		cmd.Env = []string{}
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

		for _, variable := range os.Environ() { // the others may hold secrets
			switch name, _, _ := strings.Cut(variable, "="); name {
			case "GODEBUG", "GOGC", "GOMAXPROCS", "GOMEMLIMIT", "GORACE", "GOTRACEBACK":
				cmd.Env = append(cmd.Env, variable)
			}
		}
	})
	if err == nil {
		go p.watch(timeout)
	}

	return p, err
}

// watch pings a worker, and kills it if it does not answer.
func (p *Process) watch(timeout time.Duration) {
	watchdog := time.AfterFunc(timeout, p.kill)
	defer watchdog.Stop()

	for p.Err() == nil {
		if _, err := ping.Call(context.Background(), p, None{}); err == nil {
			watchdog.Reset(timeout)
		}

		select {
		case <-time.After(timeout / 10):
		case <-p.Done():
		}
	}
}

func (w Worker[S]) name() string { return w.Name }

func (w Worker[S]) setUp(body []byte) (Handlers, error) {
	var s workerSettings[S]
	if err := decode(body, &s); err != nil {
		return nil, err
	}

	user, _ := WorkerUser()
	if warning, err := Drop(user); err != nil {
		return nil, err
	} else if warning != "" {
		fmt.Fprintf(os.Stderr, "warning: %s %s\n", w.Name, warning)
	}

	h := Handlers{}
	if err := w.SetUp(s.Settings, h); err != nil {
		return nil, err
	}

	// A worker must not go on speaking for a parent that hangs.
	watchdog := time.AfterFunc(s.Timeout, func() { os.Exit(1) })
	ping.Handle(h, func(context.Context, None, []*os.File) (None, error) {
		watchdog.Reset(s.Timeout)
		return None{}, nil
	})

	return h, nil
}
