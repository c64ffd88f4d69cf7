package active

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// kernelPath is the kernel's ip_vs.
type kernelPath struct{}

func (p kernelPath) load(o datapath.Options) (*datapath.Loaded, error) {
	if err := ipvs.LoadModule(); err != nil {
		return nil, err
	}

	loaded := &datapath.Loaded{}
	if o.Connections != 0 || o.Hook != "" {
		loaded.Warnings = []string{"ip_vs has no hooks and no limit on connections: --hook and --connections have no effect"}
	}
	if o.VLANXDP != nil && *o.VLANXDP {
		loaded.Warnings = append(loaded.Warnings, "ip_vs does not use XDP: --vlan-xdp and vlan_xdp have no effect")
	}

	t, err := p.open(true)
	if err != nil {
		return nil, err
	}

	_, err = t.Size() // fails without privileges
	return loaded, errors.Join(err, t.Close())
}

func (p kernelPath) unload() error {
	t, err := p.open(true)
	if err != nil {
		return err
	}

	err = t.Flush()
	for _, role := range []lvs.SyncRole{lvs.SyncMaster, lvs.SyncBackup} {
		if failed := (ipvs.SyncDaemons{}).StopDaemon(role); !errors.Is(failed, lvs.ErrNoDaemon) {
			err = errors.Join(err, failed)
		}
	}

	return errors.Join(err, t.Close())
}

func (kernelPath) open(change bool) (Table, error) {
	folder, err := ownFolder()
	if err != nil {
		return nil, err
	}

	var unlock func()
	if change {
		if unlock, err = lock(folder); err != nil {
			return nil, err
		}
	}

	t, err := ipvs.Open(folder, unlock)
	if errors.Is(err, ipvs.ErrNotLoaded) {
		return nil, datapath.ErrNotLoaded
	}
	if err != nil {
		return nil, err
	}

	return kernelTable{t}, nil
}

func lock(folder string) (unlock func(), err error) {
	if err := makeFolder(folder); errors.Is(err, os.ErrPermission) {
		return nil, lvs.ErrPermission
	} else if err != nil {
		return nil, fmt.Errorf("make the folder for the state of ip_vs: %w", err)
	}
	return pins.LockFolder(folder, pins.LockWait)
}

func (kernelPath) status() (*datapath.Status, error) {
	if !ipvs.Loaded() {
		return nil, datapath.ErrNotLoaded
	}

	cookie, err := namespace.Cookie()
	if err != nil {
		return nil, err
	}

	s := &datapath.Status{
		Namespace:   cookie,
		Hookless:    true,
		ThisVersion: true,
		HasPair:     true,
		Interfaces:  []datapath.Interface{},
		Programs:    []datapath.ProgramStatus{},
		Maps:        []datapath.MapStatus{},
		Counters:    []datapath.Counter{},
	}

	services, err := ipvs.Services()
	for i := range services { // the counters are cheaper than a walk through millions of connections
		for _, d := range services[i].Destinations {
			s.Connections += d.ActiveConns + d.InactConns + d.PersistConns
		}
	}

	return s, err
}

func (p kernelPath) reconcile([]string) (*datapath.Health, error) {
	folder, err := ownFolder()
	if err != nil {
		return nil, err
	}

	if !ipvs.Loaded() {
		return nil, datapath.ErrNotLoaded
	}

	if ipvs.Interrupted(folder) {
		t, err := p.open(true)
		if err != nil {
			return nil, err
		}

		if err := t.Close(); err != nil {
			return nil, err
		}
	}

	return &datapath.Health{Hookless: true}, nil
}

func (kernelPath) upgrade(bool) (*datapath.Upgraded, error) {
	return &datapath.Upgraded{Already: true}, nil
}
func (kernelPath) mismatchedVIPs([]datapath.VIP) ([]netip.Addr, error) { return nil, nil }
func (kernelPath) renewLeases([]netip.Addr, time.Duration) error       { return nil }
func (kernelPath) await(time.Duration) error                           { return nil }
func (kernelPath) mirror() Mirror                                      { return ipvs.NewMirror() }
