package failover

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/dump"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// forEachInstance calls f with each virtual router's configuration, status and tracked script commands.
func (m *Manager) forEachInstance(
	states []vrrp.Status, f func(*config.Config, *vrrpconf.Instance, *vrrp.Status, []string),
) {
	m.mu.Lock()
	c := m.config
	instances := m.instances
	m.mu.Unlock()

	for i := range states {
		at := slices.IndexFunc(instances, func(in vrrpconf.Instance) bool { return in.Name == states[i].Name })
		if at >= 0 {
			f(c, &instances[at], &states[i], m.trackers.scriptCommands(&instances[at]))
		}
	}
}

// WriteStats writes keepalived's dump of VRRP statistics (SIGUSR2).
func (m *Manager) WriteStats(w io.Writer) error { return m.writeStats(w, m.runner.Status()) }

// WriteAndClearStats is WriteStats, and resets the statistics (STATS_CLEAR).
func (m *Manager) WriteAndClearStats(w io.Writer) error {
	return m.writeStats(w, m.runner.StatusAndClear())
}

func (m *Manager) writeStats(w io.Writer, states []vrrp.Status) error {
	var out strings.Builder
	m.forEachInstance(states, func(_ *config.Config, in *vrrpconf.Instance, s *vrrp.Status, _ []string) {
		n := statsOf(&s.Stats)

		fmt.Fprintf(&out, "VRRP Instance: %s\n", in.Name)
		fmt.Fprintf(&out, "  Advertisements:\n    Received: %d\n    Sent: %d\n", n.Received, n.Sent)
		fmt.Fprintf(&out, "  Became master: %d\n  Released master: %d\n", n.BecameMaster, n.ReleasedMaster)
		fmt.Fprintf(&out, "  Packet Errors:\n    Length: %d\n    TTL: %d\n", n.Length, n.TTL)
		fmt.Fprintf(&out, "    Invalid Type: %d\n    Advertisement Interval: %d\n    Address List: %d\n",
			n.Type, n.Interval, n.AddressList)
		fmt.Fprintf(&out, "  Authentication Errors:\n    Invalid Type: %d\n    Type Mismatch: %d\n    Failure: %d\n",
			n.AuthType, n.AuthMismatch, n.AuthFailure)
		fmt.Fprintf(&out, "  Priority Zero:\n    Received: %d\n    Sent: %d\n", n.ZeroReceived, n.ZeroSent)
	})

	_, err := io.WriteString(w, out.String())
	return err
}

// WriteData writes keepalived's data dump (SIGUSR1): the global definitions, the virtual routers and their scripts.
func (m *Manager) WriteData(w io.Writer) error {
	var out strings.Builder

	m.mu.Lock()
	c := m.config
	m.mu.Unlock()

	if c != nil {
		if err := dump.Global(&out, c); err != nil {
			return err
		}
	}

	out.WriteString("------< VRRP Topology >------\n")

	states := map[string]vrrp.State{}
	routers := m.runner.Status()
	m.forEachInstance(routers, func(c *config.Config, in *vrrpconf.Instance, s *vrrp.Status, scripts []string) {
		d := dataOf(c, in, s, scripts)
		writeTopology(&out, in, s, &d, s.SyncGroup)
		states[in.Name] = s.State
	})

	if c != nil {
		writeGroups(&out, c.VRRP.Groups, states)
	}

	m.trackers.writeScripts(&out)

	_, err := io.WriteString(w, out.String())
	return err
}

// DumpConfig writes the virtual routers of a configuration in the format of WriteData, without runtime state.
func DumpConfig(w io.Writer, c *config.Config) error {
	var out strings.Builder
	if len(c.VRRP.Instances) > 0 {
		out.WriteString("------< VRRP Topology >------\n")
	}

	for i := range c.VRRP.Instances {
		in := &c.VRRP.Instances[i]
		s := vrrp.Status{Instance: instanceOf(in, c), Priority: in.Priority}
		d := dataOf(c, in, &s, nil)
		writeTopology(&out, in, &s, &d, s.SyncGroup)
	}

	idle := &trackers{config: c}
	idle.writeScripts(&out)

	_, err := io.WriteString(w, out.String())
	return err
}

// writeScripts writes the section of the data dump that lists each vrrp_script. A running director leaves
// out the scripts that it never runs, as keepalived does: an exporter would report them as failed.
func (t *trackers) writeScripts(out *strings.Builder) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.config == nil || len(t.config.VRRP.Scripts) == 0 {
		return
	}

	out.WriteString("------< VRRP Scripts >------\n")

	for _, s := range t.config.VRRP.Scripts {
		state := t.scripts[s.Name]
		if t.scripts == nil {
			// DumpConfig has no states, and lists every script.
			state = &scriptState{}
		} else if state == nil {
			continue
		}

		fmt.Fprintf(out, " VRRP Script = %s\n", s.Name)
		fmt.Fprintf(out, "   Command = %s\n", s.Script.Quoted())
		fmt.Fprintf(out, "   Interval = %v sec\n", s.Interval.Seconds())
		fmt.Fprintf(out, "   Timeout = %v sec\n", s.Timeout.Seconds())
		fmt.Fprintf(out, "   Weight = %d\n", s.Weight)
		fmt.Fprintf(out, "   Rise = %d\n", s.Rise)
		fmt.Fprintf(out, "   Fall = %d\n", s.Fall)
		fmt.Fprintf(out, "   Status = %s\n", either(state.healthy, "GOOD", "BAD"))
		fmt.Fprintf(out, "   State = %s\n", either(state.running > 0, "running", "idle"))
	}
}

// scriptCommands returns the commands of the scripts that an instance tracks, quoted as in keepalived's dumps.
func (t *trackers) scriptCommands(in *vrrpconf.Instance) []string {
	t.mu.Lock()
	defer t.mu.Unlock()

	var all []string
	for _, tracked := range in.Track.Scripts {
		for _, s := range t.config.VRRP.Scripts {
			if s.Name == tracked.Name && s.Script != nil {
				all = append(all, s.Script.Quoted())
			}
		}
	}

	return all
}
