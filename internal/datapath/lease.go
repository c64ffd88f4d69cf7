package datapath

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"time"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"
)

// putLease sets how long this host answers ARP and neighbour solicitations for a VIP unless the lease is renewed
// (bpf/hook/lease.h). A duration of 0 or less removes the lease: the host then answers as long as it has the address.
func (t *Table) putLease(vip netip.Addr, duration time.Duration) error {
	if duration > 0 {
		if err := t.maps.Leases.Put(mapped(vip), leaseDeadline(duration)); err != nil {
			return fmt.Errorf("lease %s: %w", vip, serviceError(err))
		}
		return nil
	}

	if err := t.maps.Leases.Delete(mapped(vip)); err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
		return fmt.Errorf("end the lease of %s: %w", vip, err)
	}

	return nil
}

// RenewLeases makes the existing leases of vips end after the given duration. It takes no lock and costs tens of
// microseconds.
func RenewLeases(vips []netip.Addr, duration time.Duration) error {
	if v := sharedView(); v != nil {
		return errors.Join(renewLeases(v.maps.Leases, vips, duration), v.close())
	}

	own, err := ownFolder()
	if err != nil {
		return err
	}

	leases, err := ebpf.LoadPinnedMap(own.Pin(directorMapLeases), nil)
	if err != nil {
		return fmt.Errorf("renew leases: %w", err)
	}
	defer leases.Close()

	return renewLeases(leases, vips, duration)
}

func renewLeases(leases *ebpf.Map, vips []netip.Addr, duration time.Duration) error {
	end := leaseDeadline(duration)
	for _, vip := range vips {
		err := leases.Update(mapped(vip), end, ebpf.UpdateExist)
		if err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
			return fmt.Errorf("renew the lease of %s: %w", vip, err)
		}
	}

	return nil
}

// leaseDeadline returns now plus duration, in nanoseconds of CLOCK_BOOTTIME, which keeps running while the machine is
// suspended.
func leaseDeadline(duration time.Duration) uint64 {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		return math.MaxUint64 // a kernel without that clock is too old for the data path anyway
	}
	return uint64(now.Nano() + duration.Nanoseconds())
}

// EndLeases removes all leases, so that the host answers for each VIP as long as it has the address. It takes no lock.
func EndLeases() error {
	return withFolder(func(own folder) error {
		leases, err := ebpf.LoadPinnedMap(own.Pin(directorMapLeases), nil)
		if err != nil {
			return fmt.Errorf("end the leases: %w", err)
		}
		defer leases.Close()

		var vip directorAddr
		for err == nil {
			err = leases.NextKey(nil, &vip)
			if err == nil {
				err = leases.Delete(vip)
			}
		}

		if !errors.Is(err, ebpf.ErrKeyNotExist) {
			return fmt.Errorf("end the leases: %w", err)
		}

		return nil
	})
}
