package datapath

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/cilium/ebpf"
)

// A VIP is the state of a virtual IP address, as its VRRP instance decides it.
type VIP struct {
	Addr    netip.Addr
	Standby bool          // another director holds it
	Lasts   time.Duration // how long this host answers for it without a renewal; 0: as long as it has the address
	// Leaving is how long clients may still send here for a VIP on standby. Until then, the data
	// path drops SYNs and the TCP packets of other servers' connections.
	Leaving time.Duration
}

// SetVIPs records for each VIP whether another director holds it (standby), and how long this host
// answers for it without a renewal (its lease).
func (t *Table) SetVIPs(vips []VIP) error {
	var failed []error
	for _, v := range vips {
		// The lease comes first: without one the host would answer for a VIP that it has just got.
		failed = append(failed, t.putLease(v.Addr, v.Lasts), t.putStandby(v))
	}

	t.reconcileVIPUses()
	return errors.Join(failed...)
}

// reconcileVIPUses records whether the maps of standby VIPs and of VIP leases have entries, so that
// the BPF programs skip the lookup in an empty map.
func (t *Table) reconcileVIPUses() {
	var on uint32
	var key directorAddr
	for m, use := range map[*ebpf.Map]uint32{t.maps.Standby: usesStandby, t.maps.Leases: usesLeases} {
		if err := m.NextKey(nil, &key); !errors.Is(err, ebpf.ErrKeyNotExist) {
			on |= use
		}
	}

	t.setUses(usesStandby|usesLeases, on)
}

// MismatchedVIPs returns each given VIP that the data path has in another state: it differs in whether the VIP is on
// standby, or in whether it has a lease (a time limit on answering for it). It takes no lock and reads only the maps
// for these two, so it also works with another version's data path. It returns ErrNotLoaded if no data path is
// loaded.
func MismatchedVIPs(vips []VIP) ([]netip.Addr, error) {
	if v := sharedView(); v != nil {
		defer v.close() //nolint:errcheck // only read
		return mismatchedVIPs(v.maps.Standby, v.maps.Leases, vips)
	}

	own, err := ownFolder()
	if err != nil {
		return nil, err
	}
	if !own.Ready() {
		return nil, ErrNotLoaded
	}

	standby, err := ebpf.LoadPinnedMap(own.Pin(directorMapStandby), &ebpf.LoadPinOptions{ReadOnly: true})
	if err != nil {
		return nil, fmt.Errorf("read the VIPs on standby: %w", err)
	}
	defer standby.Close()

	leases, err := ebpf.LoadPinnedMap(own.Pin(directorMapLeases), &ebpf.LoadPinOptions{ReadOnly: true})
	if err != nil {
		return nil, fmt.Errorf("read the leases: %w", err)
	}
	defer leases.Close()

	return mismatchedVIPs(standby, leases, vips)
}

func mismatchedVIPs(standby, leases *ebpf.Map, vips []VIP) (wrong []netip.Addr, err error) {
	for _, v := range vips {
		onStandby, err := hasVIP(standby, v.Addr)
		if err != nil {
			return nil, err
		}

		leased, err := hasVIP(leases, v.Addr)
		if err != nil {
			return nil, err
		}
		if onStandby != v.Standby || leased != (v.Lasts > 0) {
			wrong = append(wrong, v.Addr)
		}
	}

	return wrong, nil
}

func hasVIP(m *ebpf.Map, vip netip.Addr) (bool, error) {
	value, err := m.LookupBytes(mapped(vip)) // nil where there is none
	if err != nil {
		return false, fmt.Errorf("look for %s: %w", vip, err)
	}
	return value != nil, nil
}
