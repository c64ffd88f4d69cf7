package datapath

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cilium/ebpf"
)

// Standby returns the VIPs that another director holds, sorted. This director balances all other VIPs.
func (t *Table) Standby() ([]netip.Addr, error) {
	if t.sharers.Load() > 0 && atomic.LoadUint32(&t.control.at(0).Uses)&usesStandby == 0 {
		return nil, nil // a poll need not visit each bucket of an empty map
	}

	var vips []netip.Addr
	var key directorAddr
	var value uint32
	all := t.maps.Standby.Iterate()
	for all.Next(&key, &value) {
		vips = append(vips, netip.AddrFrom16(key.Byte).Unmap())
	}

	if err := all.Err(); err != nil {
		return nil, fmt.Errorf("read the VIPs on standby: %w", err)
	}

	slices.SortFunc(vips, netip.Addr.Compare)
	return vips, nil
}

// SetStandby records whether another director holds a VIP. It takes effect with the next packet. On standby, all
// packets for the VIP pass to the host, even if they belong to connections that began here.
func (t *Table) SetStandby(vip netip.Addr, standby bool) error {
	defer t.reconcileVIPUses()
	return t.putStandby(VIP{Addr: vip, Standby: standby})
}

// leavingUnit is LEAVING_UNIT of bpf/maps/maps.h.
const leavingUnit = 100 * time.Millisecond

func (t *Table) putStandby(v VIP) error {
	vip := v.Addr
	if v.Standby {
		until := uint32(1) // long past
		if v.Leaving > 0 {
			until = uint32(leaseDeadline(v.Leaving)/uint64(leavingUnit)) + 1
		}

		if err := t.maps.Standby.Put(mapped(vip), until); err != nil {
			return fmt.Errorf("set %s on standby: %w", vip, serviceError(err))
		}

		return nil
	}

	if err := t.maps.Standby.Delete(mapped(vip)); err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
		return fmt.Errorf("set %s active: %w", vip, err)
	}

	return nil
}
