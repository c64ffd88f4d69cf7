package twin

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A program is keepalived or Drover on a host. start and reload return when it has read the file, or has ended.
type program interface {
	start() error
	reload() error
	stop() error
	close() error
	// observe adds the state and priority of each instance.
	observe(observation) error
}

// A daemon is what both programs have in common. Its folder has keepalived.conf and the log.
type daemon struct {
	netns   *netns
	folder  string
	process *process
}

func (d *daemon) path(name string) string { return filepath.Join(d.folder, name) }

func (d *daemon) launch(from *netns, cmd *exec.Cmd) error {
	log, err := os.OpenFile(d.path("log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()

	cmd.Stdout = log
	cmd.Stderr = log
	d.process, err = from.start(cmd)

	return err
}

func (d *daemon) stop() error { return d.process.stop() }

// signalJSON is SIGRTMIN+2, on which keepalived writes keepalived.json.
const signalJSON = unix.Signal(36)

var states = []string{"INIT", "BACKUP", "MASTER", "FAULT"}

type keepalived struct{ daemon }

// logs calls f, and waits until the log has another line that ends with text.
func (k *keepalived) logs(text string, f func() error) error {
	count := func() int {
		log, _ := os.ReadFile(k.path("log")) // there is none before the first start
		return strings.Count(string(log), text+"\n")
	}

	before := count()
	if err := f(); err != nil {
		return err
	}

	return await("keepalived to log "+text, func() bool { return count() > before || k.process.ended() })
}

func (k *keepalived) start() error {
	cmd := exec.Command("keepalived", "--dont-fork", "--dont-respawn", "--log-console", "--log-detail", "--no-syslog", "-f", k.path("keepalived.conf"),
		"--pid", k.path("pid"), "--vrrp_pid", k.path("vrrp.pid"), "--checkers_pid", k.path("checkers.pid"), "--bfd_pid", k.path("bfd.pid"))
	cmd.Env = append(os.Environ(), "TMPDIR="+k.folder)
	return k.logs("Startup complete", func() error { return k.launch(k.netns, cmd) })
}

func (k *keepalived) reload() error {
	if k.process.ended() {
		return nil
	}
	return k.logs(": Reloading", func() error { return k.process.Signal(unix.SIGHUP) })
}

func (k *keepalived) close() error { return k.stop() }

func (k *keepalived) observe(o observation) error {
	instances, err := k.dump()
	if k.process.ended() {
		return nil
	}

	o["running"] = "yes"
	for _, in := range instances {
		o["state "+in.Data.Name] = states[min(in.Data.State, len(states)-1)]
		o["priority "+in.Data.Name] = strconv.Itoa(in.Data.Priority)
	}

	return err
}

// A dumpedInstance is an item of keepalived.json.
type dumpedInstance struct {
	Data struct {
		Name     string `json:"iname"`
		State    int    `json:"state"`
		Priority int    `json:"effective_priority"`
	} `json:"data"`
}

func (k *keepalived) dump() (instances []dumpedInstance, err error) {
	if k.process.ended() {
		return nil, nil
	}

	path := k.path("keepalived.json")
	if err := errors.Join(os.RemoveAll(path), k.process.Signal(signalJSON)); err != nil {
		return nil, fmt.Errorf("ask keepalived for its state: %w", err)
	}

	err = await("keepalived.json", func() bool {
		text, err := os.ReadFile(path)
		return err == nil && json.Unmarshal(text, &instances) == nil || k.process.ended()
	})

	return instances, err
}
