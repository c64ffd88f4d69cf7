package director

import (
	"errors"
	"io/fs"
	"log/slog"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/failover"
)

// forRouters returns the data path operations that the virtual routers need.
func (p *dataPath) forRouters(vrrpOnly bool) failover.DataPath {
	path := failover.DataPath{Await: func() { awaitConnections(p.log) }}
	if !vrrpOnly { // without services there is nothing to balance
		path.Balance = p.balance
		path.Renew = renewLeases
	}
	return path
}

// balance sets in the data path which VIPs are on standby (another director is MASTER), and how
// long it may answer for the others without a renewal. It writes only if the caller reports a
// change or the data path's state differs, and returns the VIPs that it found in the wrong state.
// It does nothing if no data path is loaded. A write also makes the data path rescan the VMACs. It
// implements failover.DataPath.Balance.
func (p *dataPath) balance(vips []failover.VIP, changed bool) (mismatched []netip.Addr, err error) {
	p.standby.take() // this call is newer

	all := make([]datapath.VIP, len(vips))
	for i, v := range vips {
		all[i] = datapath.VIP(v)
	}

	if !changed {
		mismatched, err = active.MismatchedVIPs(all)
		if err != nil || len(mismatched) == 0 {
			return nil, unlessNotLoaded(err)
		}
	}

	t, err := p.open()
	if err == nil {
		err = errors.Join(t.SetVIPs(all), t.Close())
	}

	err = unlessNotLoaded(err)
	if err != nil && changed {
		mismatched, _ = active.MismatchedVIPs(all) // the first error is more useful
	}

	return mismatched, err
}

func unlessNotLoaded(err error) error {
	if errors.Is(err, datapath.ErrNotLoaded) {
		return nil
	}
	return err
}

// connectionWait is how long after a takeover we wait for connections that peers have yet to sync.
const connectionWait = 2 * time.Second

// awaitConnections makes the data path drop TCP packets of unknown connections for connectionWait, so that the host
// doesn't reset them. Peers sync the connections meanwhile, and the clients retransmit.
func awaitConnections(logger *slog.Logger) {
	if err := active.Await(connectionWait); err != nil && !errors.Is(err, fs.ErrNotExist) {
		logger.Warn("after a takeover, connections that only another director knows may be reset", "error", err)
	}
}

// noteSyncBehind implements peersync.Manager.NoteBehind.
func noteSyncBehind(logger *slog.Logger) {
	if err := datapath.NoteSyncBehind(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		logger.Warn("connections that sync has yet to deliver may be reset", "error", err)
	}
}

// renewLeases lets the data path answer for the given VIPs for another period (lasts). If the
// director dies, the renewals end, and the data path stops answering for them.
func renewLeases(vips []netip.Addr, lasts time.Duration) error {
	err := active.RenewLeases(vips, lasts)
	if errors.Is(err, fs.ErrNotExist) { // no data path is loaded
		return nil
	}
	return err
}
