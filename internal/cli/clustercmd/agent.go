package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/agentcmd"
	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	agentUnit    = "drover-agent.service"
	clusterBlock = "cluster { }"
)

// A clusterAgent gets this machine's agent to run the block "cluster", and can put everything back.
type clusterAgent struct {
	file, id string

	client   *control.Client
	running  bool // the agent ran before
	hasBlock bool
	undo     []func() error
}

func (a *clusterAgent) addFlags(flags *pflag.FlagSet) {
	flags.StringVarP(&a.file, "file", "f", "",
		"the agent's configuration (default: the running agent's, or "+conffile.Agent+")")
	flags.StringVarP(&a.id, "config-id", "i", "", "also read the lines that begin with @ID")
}

// inspect returns the settings that the agent will run with, or why start would fail. It changes nothing.
func (a *clusterAgent) inspect(ctx context.Context) (settings member.Settings, err error) {
	if a.client, err = local.Agent(); err != nil {
		return settings, err
	}

	var s daemon.Snapshot
	err = a.client.Do(ctx, "GET", "/v1/status", nil, &s)
	if err != nil && !errors.Is(err, local.ErrNoAgent) {
		return settings, err
	}

	a.running = err == nil
	a.file = cmp.Or(a.file, s.Config, conffile.Agent)
	if !a.running && !a.hasUnit() {
		return settings, fmt.Errorf("no agent is running, and systemd can't start it here: put cluster { } into %s, and start drover agent", a.file)
	}
	if a.running && !slices.ContainsFunc(s.Parts, func(p daemon.PartStatus) bool { return p.Name == member.Name }) {
		return settings, errors.New("the running agent is too old for a cluster: restart it first")
	}

	if _, err := os.Stat(a.file); errors.Is(err, fs.ErrNotExist) && !a.running {
		return member.Defaults(), nil
	} else if err != nil {
		return settings, fmt.Errorf("%w: name the agent's configuration with --file", err)
	}

	parts, findings, err := daemon.Check(agentcmd.Kinds(), a.file, syntax.Options{ID: a.id})
	if err != nil {
		return settings, err
	}

	if wrong := keyword.Errors(findings); len(wrong) > 0 {
		return settings, fmt.Errorf("%v; correct that first", wrong[0])
	}

	a.hasBlock = slices.Contains(parts, member.Name)
	if !a.hasBlock {
		return member.Defaults(), nil
	}

	return daemon.Settings[member.Settings](member.Kind("", nil), a.file, syntax.Options{ID: a.id})
}

// hasUnit reports whether systemd would run the agent with this file, in this network namespace.
func (a *clusterAgent) hasUnit() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil && a.file == conffile.Agent && slices.Contains([]string{"host", "container"}, namespace.Name())
}

// start adds the block to the configuration, and reloads or starts the agent. It also enables the agent's unit.
func (a *clusterAgent) start(ctx context.Context) error {
	reload := func() error { return a.client.Do(context.WithoutCancel(ctx), "POST", "/v1/reload", nil, nil) }
	if !a.hasBlock {
		if a.running {
			a.undo = append(a.undo, reload)
		}
		if err := a.addBlock(); err != nil {
			return err
		}
	}

	if a.hasUnit() && systemctl("is-enabled", agentUnit) != nil {
		if err := systemctl("enable", agentUnit); err != nil {
			return err
		}
		a.undo = append(a.undo, func() error { return systemctl("disable", agentUnit) })
	}

	if a.running {
		return reload()
	}

	a.undo = append(a.undo, func() error { return systemctl("stop", agentUnit) })
	return systemctl("start", agentUnit)
}

func (a *clusterAgent) addBlock() error {
	old, err := os.ReadFile(a.file)
	if errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(a.file), 0o755); err != nil {
			return err
		}
		a.undo = append(a.undo, func() error { return os.RemoveAll(a.file) })
		return atomicfile.Write(a.file, []byte(clusterBlock+"\n"), 0o644)
	} else if err != nil {
		return err
	}

	if err := atomicfile.Update(a.file, []byte(withClusterBlock(string(old)))); err != nil {
		return fmt.Errorf("%w; add the line cluster { } to %s yourself", err, a.file)
	}

	a.undo = append(a.undo, func() error { return atomicfile.Update(a.file, old) })
	return nil
}

// withClusterBlock returns a file's content with the block at its end, in UTF-8 if it was in UTF-16. It keeps CRLF.
func withClusterBlock(file string) string {
	text, _ := charset.Decode(file)
	text = input.LineEnds(text)
	end := "\n"
	if strings.Contains(text, "\r\n") {
		end = "\r\n"
	}

	return strings.TrimRight(text, "\r\n") + end + end + clusterBlock + end
}

// runningAgentConfig returns the path of the running agent's drover.conf, or the default path.
func runningAgentConfig(ctx context.Context) string {
	var s daemon.Snapshot
	if client, err := local.Agent(); err == nil {
		_ = client.Do(ctx, "GET", "/v1/status", nil, &s) // no agent may be running
	}
	return cmp.Or(s.Config, conffile.Agent)
}

// rollBack undoes what start has done, the last step first.
func (a *clusterAgent) rollBack() (err error) {
	for _, undo := range slices.Backward(a.undo) {
		err = errors.Join(err, undo())
	}
	return err
}

// systemctl runs systemctl to its end, also after an interrupt, so that a rollback knows what was done.
func systemctl(args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()

	if out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, control.OneLine(string(out)))
	}

	return nil
}

// awaitMember waits until the agent has noticed that its machine is in a cluster.
func (a *clusterAgent) awaitMember(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()

	type part struct {
		daemon.PartStatus
		Status status.Cluster `json:"status"`
	}

	for sleep.For(ctx, 100*time.Millisecond) == nil {
		var s struct{ Parts []part }
		_ = a.client.Do(ctx, "GET", "/v1/status", nil, &s) // the status of other parts need not fit the type
		if slices.ContainsFunc(s.Parts, func(p part) bool { return p.Name == member.Name && p.Status.Joined }) {
			return nil
		}
	}

	return errors.New("the agent has not taken up the cluster: see drover agent logs")
}
