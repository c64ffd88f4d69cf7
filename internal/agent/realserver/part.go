package realserver

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// How often the part checks for drift. Neighbours learn a VIP from this machine as soon as ARP is no longer suppressed,
// and the kernel does not report that. Tunnels and other interfaces are less urgent, and cost more to check.
const (
	quickCheckInterval = sleep.Slow
	fullCheckInterval  = 2 * quickCheckInterval
)

// restoreDelay is the time from a VIP's removal to its repair. It lets a command such as ifdown finish.
const restoreDelay = 100 * time.Millisecond

// A part is the agent's real-server component. It applies the Config, and applies it again whenever something else
// changes the host.
type part struct {
	host    daemon.Host
	changed chan struct{} // signals that the Config has changed
	facts   facts         // as of the last Up; only Run uses them
	hooks   string        // quietHooks as of the last Up; only Run uses it

	mu     sync.Mutex // protects what follows
	config Config
	state  PartState
}

// PartState is the status of the agent's real-server part. `drover realserver status` has the packet counters.
type PartState struct {
	VIPs       []netip.Addr `json:"vips"`
	Tunnel     Tunnel       `json:"tunnel"`
	QuietPorts []uint16     `json:"quiet_ports,omitempty"` // those that are in effect
	Healed     int          `json:"healed"`                // how often a setting had to be repaired
	Last       time.Time    `json:"last,omitzero"`         // the time of the last repair
	Found      []string     `json:"found,omitempty"`       // what the last repair found
	Problem    string       `json:"problem,omitempty"`     // what can't be repaired
}

func newPart(h daemon.Host) daemon.Part[Config] {
	return &part{host: h, changed: make(chan struct{}, 1)}
}

func (p *part) Set(c Config) {
	p.mu.Lock()
	p.config = c
	p.mu.Unlock()
	p.wake()
}

func (p *part) wake() {
	select {
	case p.changed <- struct{}{}:
	default: // a signal is already pending
	}
}

// Run keeps the host in line with the Config until ctx ends. It then leaves the VIPs and tunnels in place, so clients
// are served without the agent.
func (p *part) Run(ctx context.Context) error {
	removals, _ := rtnl.Watch(rtnl.Address, func(c rtnl.Change) bool { return !c.Deleted }) // without it, the tick notices
	defer removals.Close()

	var fullCheckAt time.Time
	for {
		select {
		case <-ctx.Done():
			return nil

		case <-p.changed:
			if err := p.up(); err != nil {
				return err
			}
			continue

		case <-removals.Changed():
			if sleep.For(ctx, restoreDelay) != nil {
				return nil
			}

		case <-sleep.Tick(quickCheckInterval):
		}

		// A removal may be due for the full check too: where addresses come and go, no tick arrives.
		now := time.Now()
		all := sleep.Elapsed(fullCheckAt, now, fullCheckInterval)
		if all {
			fullCheckAt = now
		}

		if err := p.reconcile(all); err != nil {
			return err
		}
	}
}

func (p *part) settings() (Config, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	c := p.config
	record, err := DefaultRecord()
	c.Record = record

	return c, err
}

func (p *part) up() error {
	c, err := p.settings()
	if err != nil {
		return err
	}

	warnings, err := Up(c)
	for _, w := range warnings {
		p.host.Log.Warn(w)
	}

	var rec record
	if err == nil {
		rec, err = readRecord(c.Record)
	}
	if err == nil {
		p.facts, err = readFacts(c)
		p.hooks = quietHooks(c)
	}
	if err != nil {
		p.wake() // the next Run retries
		return err
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.state.VIPs = c.VIPs
	p.state.Tunnel = rec.Tunnel
	p.state.QuietPorts = rec.Quiet

	return nil
}

// reconcile repairs the ARP sysctls and VIPs that differ from the Config, and emits an event about
// it. If all is true, it also runs the slower checks: of the tunnels, and for VIPs on other
// interfaces than lo.
func (p *part) reconcile(all bool) error {
	c, err := p.settings()
	if err != nil {
		return err
	}

	found, err := drift(kernel{}, c)
	if err == nil && all {
		var now facts
		now, err = readFacts(c)
		found = append(found, p.facts.changed(now)...)
	}
	if err != nil {
		return err
	}

	if len(found) > 0 {
		if err := p.up(); err != nil {
			return fmt.Errorf("put right that %s: %w", strings.Join(found, "; "), err)
		}

		p.host.Emit(daemon.Event{State: "HEALED", Level: slog.LevelWarn, Message: strings.Join(found, "; ")})

		p.mu.Lock()
		p.state.Healed++
		p.state.Last = time.Now()
		p.state.Found = found
		p.mu.Unlock()
	}

	if !all {
		return nil
	}

	if quietHooks(c) != p.hooks { // no repair to report: interfaces come and go, such as the bridges of containers
		if err := p.up(); err != nil {
			return fmt.Errorf("attach the quiet ports to the interfaces: %w", err)
		}
	}

	return p.checkExposed(c)
}

// checkExposed reports VIPs on other interfaces than lo. It leaves them there, because Drover did not add them.
func (p *part) checkExposed(c Config) error {
	rec, err := readRecord(c.Record)
	if err != nil {
		return err
	}

	found, err := exposedVIPs(c.VIPs, rec.Devices.Made)
	if err != nil {
		return err
	}

	problem := strings.Join(found, "; ")

	p.mu.Lock()
	was := p.state.Problem
	p.state.Problem = problem
	p.mu.Unlock()

	if problem != was && problem != "" {
		p.host.Emit(daemon.Event{State: "WRONG", Level: slog.LevelError, Message: problem})
	}

	return nil
}

// Remove undoes all changes to the machine.
func (p *part) Remove() error {
	record, err := DefaultRecord()
	if err != nil {
		return err
	}
	defer ForgetFolder()
	return Down(Config{Record: record})
}

// Status returns a PartState.
func (p *part) Status() any {
	p.mu.Lock()
	defer p.mu.Unlock()

	s := p.state
	s.VIPs = slices.Clone(s.VIPs)
	s.Found = slices.Clone(s.Found)
	s.QuietPorts = slices.Clone(s.QuietPorts)

	return s
}

var healedMetric = prometheus.NewDesc("drover_realserver_healed_total", "How often a VIP, an ARP setting or a tunnel had to be put right.", nil, nil)

// Describe implements prometheus.Collector.
func (p *part) Describe(all chan<- *prometheus.Desc) { all <- healedMetric }

// Collect implements prometheus.Collector.
func (p *part) Collect(all chan<- prometheus.Metric) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all <- prometheus.MustNewConstMetric(healedMetric, prometheus.CounterValue, float64(p.state.Healed))
}
