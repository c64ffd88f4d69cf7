package failover

import (
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// Running returns the state of the virtual routers and their trackers.
func (m *Manager) Running() *config.RunningVRRP {
	running := m.trackers.running()
	for _, s := range m.runner.Status() {
		running.Routers[s.Name] = &s
	}
	return running
}

func (t *trackers) running() *config.RunningVRRP {
	convert := func(states map[string]trackState) map[string]config.RunningTracker {
		all := map[string]config.RunningTracker{}
		for name, s := range states {
			all[name] = config.RunningTracker{Known: !s.unknown, Healthy: s.healthy, Number: s.number}
		}
		return all
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	scripts := map[string]trackState{}
	for name, s := range t.scripts {
		scripts[name] = trackState{healthy: s.healthy, unknown: s.unknown}
	}

	return &config.RunningVRRP{
		Routers:   map[string]*vrrp.Status{},
		Scripts:   convert(scripts),
		Files:     convert(t.files),
		Processes: convert(t.processes),
		BFD:       convert(t.sessions),
	}
}
