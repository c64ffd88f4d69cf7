package failover

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/sys/loop"
)

// setProcesses applies a configuration's track_process blocks. It keeps the states of the blocks that
// are still in use, and then counts the running processes that match each block.
func (t *trackers) setProcesses() {
	before := t.processes
	t.processes = map[string]trackState{}

	used := t.used(func(track *vrrpconf.Track) []vrrpconf.Tracked { return track.Processes })
	for name := range used {
		s, known := before[name]
		if !known {
			s.unknown = true
		}
		t.processes[name] = s
	}

	if len(t.processes) > 0 {
		all, err := listProcesses(t.needsArguments())
		t.countProcesses(all, err)
	}
}

func (t *trackers) needsArguments() bool {
	return slices.ContainsFunc(t.config.VRRP.Processes, func(p vrrpconf.TrackProcess) bool { return !byName(&p) })
}

// followProcesses counts the tracked processes every pollInterval, and immediately when a process that a quorum depends
// on exits.
func (t *trackers) followProcesses(ctx context.Context) {
	t.mu.Lock()
	unused := len(t.processes) == 0
	withArguments := t.needsArguments()
	t.mu.Unlock()

	if unused {
		return
	}

	for ctx.Err() == nil {
		next := time.Now().Add(pollInterval)
		all, err := listProcesses(withArguments)

		var needed []int
		t.update(func() {
			if ctx.Err() != nil {
				// The list may not suit the new configuration.
				return
			}

			needed = t.countProcesses(all, err)
			if err != nil {
				return
			}

			// Count again as soon as a delayed change is due.
			for _, s := range t.processes {
				next = loop.Earlier(next, s.until)
			}
		})

		awaitExit(ctx, needed, next)
	}
}

// countProcesses updates the tracked processes' states from the result of listProcesses. It returns
// the PIDs to watch for an exit: for each tracker, at most as many as its quorum requires. While
// all these processes run, no quorum can be lost.
func (t *trackers) countProcesses(all []process, err error) (needed []int) {
	if t.readFailed("the processes", err) {
		return nil
	}

	for i := range t.config.VRRP.Processes {
		p := &t.config.VRRP.Processes[i]
		if _, used := t.processes[p.Name]; !used {
			continue
		}

		n := 0
		for _, running := range all {
			if !matches(p, running) {
				continue
			}

			n++
			if n <= p.Quorum {
				needed = append(needed, running.pid)
			}
		}

		tooMany := p.QuorumMax >= 0 && n > p.QuorumMax
		state := trackState{
			healthy: n >= p.Quorum && !tooMany,
			number:  n,
			reason:  fmt.Sprintf("%d of %s run", n, p.Command[0]),
		}
		t.updateProcess(p, state, time.Now())
	}

	return needed
}

// updateProcess records the state of a tracked process. A change takes effect once it has lasted
// for fork_delay if the number of processes rose, and for terminate_delay if it fell. If only a
// reload has changed the quorum, there is no delay, as in keepalived.
func (t *trackers) updateProcess(p *vrrpconf.TrackProcess, s trackState, now time.Time) {
	previous, known := t.processes[p.Name]
	hadResult := known && !previous.unknown
	if hadResult && previous.healthy != s.healthy && previous.number != s.number {
		delay := p.TerminateDelay
		if s.number > previous.number {
			delay = p.ForkDelay
		}

		if previous.until.IsZero() {
			previous.until = now.Add(delay)
		}
		if now.Before(previous.until) {
			s = previous
		}
	}

	t.processes[p.Name] = s
}

// maxProcessName is the length at which the kernel cuts a process's name.
const maxProcessName = 15

// byName reports whether a tracked process is matched by its kernel name (comm), which stays the
// same when a process such as nginx rewrites its command line. A configured name that is a path, or
// longer than maxProcessName, can't be a kernel name. keepalived never finds such a process; we
// match it by its command line.
func byName(p *vrrpconf.TrackProcess) bool {
	return !p.FullCommand &&
		p.Match == "any" &&
		len(p.Command[0]) <= maxProcessName &&
		!strings.Contains(p.Command[0], "/")
}

// matches reports whether p tracks the running process.
func matches(p *vrrpconf.TrackProcess, running process) bool {
	program := p.Command[0]
	if byName(p) {
		return running.name == program
	}

	if len(running.args) == 0 {
		return false
	}

	samePath := running.args[0] == program
	sameName := !p.FullCommand && filepath.Base(running.args[0]) == program
	if !samePath && !sameName {
		return false
	}

	want, have := p.Command[1:], running.args[1:]
	switch {
	case p.Match == "exact":
		return slices.Equal(want, have)
	case len(want) == 0:
		return true
	case len(have) < len(want):
		return false
	case p.Match == "initial":
		last := len(want) - 1
		return slices.Equal(want[:last], have[:last]) && strings.HasPrefix(have[last], want[last])
	}

	return slices.Equal(want, have[:len(want)])
}
