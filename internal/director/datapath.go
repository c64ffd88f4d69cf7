package director

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/drain"
	"github.com/drover-lvs/drover/internal/director/allow"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/peersync"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/lvs"
)

// loadTime is how long a first load may take. It waits for the link of one card after the other.
const loadTime = 10 * time.Minute

// A dataPath is the director's handle on the data path. If another version of Drover loaded the data path, the
// first use upgrades it: the programs are replaced while the maps stay, so nothing is lost.
type dataPath struct {
	log     *slog.Logger
	load    func(c active.Choice, keepLinks bool) error
	extend  func(time.Duration) // asks systemd for more time to start; may be nil
	chooser *chooser
	allow   *allow.Part
	standby startStandby

	// Attaching XDP may reset a link. Only a director that loads the data path does that, and only
	// until VRRP and BGP begin.
	loaded  atomic.Bool
	routing atomic.Bool

	problems atomic.Pointer[[]string] // the last that logRepairs saw

	mu      sync.Mutex // protects current; held during the upgrade
	current bool       // the upgrade is done or was not needed
}

// open opens the data path for one update. It returns datapath.ErrNotLoaded if there is none.
func (p *dataPath) open() (active.Table, error) {
	if err := p.upgrade(); err != nil {
		return nil, err
	}

	t, err := active.Open(true)
	if err == nil {
		t.ReportRepairs(p.logRepairs)
		p.chooser.notice()
	}

	return t, err
}

// upgrade replaces the BPF programs that another version of Drover has loaded with ours. After one
// success it does nothing: if someone loads another version while this director runs, we assume
// that they mean it.
func (p *dataPath) upgrade() error {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.current {
		return nil
	}

	done, err := active.Upgrade(false)
	if err != nil && !errors.Is(err, datapath.ErrNotLoaded) {
		return fmt.Errorf("upgrade the data path from another version: %w", err)
	}

	p.current = true
	if err == nil && !done.Already {
		p.log.Info("upgraded the data path from another version: no connection was lost")
	}

	return nil
}

// openOrLoad opens the data path for one update, and loads it first if needed.
func (p *dataPath) openOrLoad() (pools.Table, error) {
	t, err := p.open()
	if errors.Is(err, datapath.ErrNotLoaded) {
		if err := p.loadChosen(); err != nil {
			return nil, err
		}

		p.allow.Restore() // before the first service
		t, err = p.open()
		if err == nil {
			if vips := p.standby.take(); vips != nil {
				_ = t.SetVIPs(vips) // the virtual routers repeat this, and report a failure
			}
		}
	}

	if err != nil {
		return nil, err
	}

	return t, nil
}

func (p *dataPath) loadChosen() error {
	c, err := p.chooser.choose()
	if err != nil {
		return err
	}

	if !p.routing.Load() && p.extend != nil {
		p.extend(loadTime)
	}
	if err := p.load(c, p.routing.Load()); err != nil {
		return err
	}
	p.loaded.Store(true)
	return nil
}

// missingServices returns those of the services that are known not to be in the data path.
func missingServices(keys []lvs.ServiceKey) (missing []lvs.ServiceKey) {
	t, err := active.Open(false)
	if errors.Is(err, datapath.ErrNotLoaded) {
		return keys
	}
	if err != nil {
		return nil
	}
	defer t.Close() //nolint:errcheck // only read

	for _, key := range keys {
		if t.LacksService(key) {
			missing = append(missing, key)
		}
	}

	return missing
}

// lookupService returns a service with its servers.
func lookupService(k lvs.ServiceKey) (lvs.ServiceState, error) {
	t, err := active.Open(false)
	if err != nil {
		return lvs.ServiceState{}, err
	}
	defer t.Close() //nolint:errcheck // only read

	return t.Service(k)
}

// resetInBackground returns a function for pools.Options.Reset that resets a server's connections in a new goroutine.
func resetInBackground(ctx context.Context, logger *slog.Logger) func(lvs.ServiceKey, netip.AddrPort) {
	return func(service lvs.ServiceKey, server netip.AddrPort) {
		go func() {
			if err := drain.Reset(ctx, service, server); err != nil {
				logger.Error("can't reset the connections of a database server", "server", server, "error", err)
			}
		}()
	}
}

// forPools returns the options that connect the pools to the data path and the state file.
func (p *dataPath) forPools(ctx context.Context, state pools.Store) pools.Options {
	return pools.Options{
		Open:      p.openOrLoad,
		Missing:   missingServices,
		Lookup:    lookupService,
		Reset:     resetInBackground(ctx, p.log),
		Inherited: p.chooser.inherited,
		Store:     state,
		Suspects:  active.ReadSuspects,
	}
}

func openConnections() peersync.Table { return active.NewMirror() }

// countConnections recounts the entries of the connection table, for the metrics. It returns their
// number, and how many real servers have connection counters that disagree with the recount.
func countConnections() (api.AuditResult, error) {
	t, err := active.Open(false)
	if err != nil {
		return api.AuditResult{}, err
	}
	defer t.Close()

	a, err := t.Audit()
	if err != nil {
		return api.AuditResult{}, err
	}

	return api.AuditResult{Connections: a.Connections, Drifts: len(a.Drifts)}, nil
}

// readServices returns the services with their counters, or none if no data path is loaded.
func readServices() ([]lvs.ServiceState, error) {
	t, err := active.Open(false)
	if err != nil {
		return nil, unlessNotLoaded(err)
	}
	defer t.Close()
	return t.Services()
}

// readStandby returns the VIPs that another director holds.
func readStandby() ([]netip.Addr, error) {
	t, err := active.Open(false)
	if err != nil {
		return nil, unlessNotLoaded(err)
	}
	defer t.Close()
	return t.Standby()
}
