package migrate

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// BPF sees each packet before ip_vs, so BPF's state alone decides which of them forwards it. The
// current data path always has the whole table. A shift can therefore start from wherever another
// one was killed, in either direction.

// The tunes that a shift changes for a while.
const (
	expireOrphans = "expire_nodest_conn"
	reschedule    = "reschedule_conn"
	sloppyTCP     = "sloppy_tcp"
	sloppySCTP    = "sloppy_sctp"
)

// shift makes a loaded data path the current one, and gives it the services, the connections and the packets. It holds
// the writers' locks of both.
func (m *Move) shift(to active.Kind, r *Result) error {
	if to == active.BPF && m.Host.Current() == active.BPF {
		return nil
	}

	m.Say("Moving the services and connections to " + to.Name())
	return m.with(active.IPVS, true, func(kernel Table) error {
		err := m.with(active.BPF, true, func(bpf Table) error {
			if to == active.BPF {
				return m.toBPF(kernel, bpf, r)
			}
			return m.toIPVS(kernel, bpf, r)
		})
		if to == active.IPVS && errors.Is(err, datapath.ErrNotLoaded) && m.Host.Current() == active.IPVS {
			return nil
		}

		return err
	})
}

// toBPF relies on BPF passing a TCP or SCTP connection that it does not know to ip_vs, in both directions. So those can
// move last, when ip_vs gets no new ones. Templates and UDP flows go first, or BPF would schedule their clients again.
func (m *Move) toBPF(kernel, bpf Table, r *Result) error {
	services, err := kernel.Services()
	if err != nil {
		return err
	}

	c := &carrier{host: m.Host, from: kernel, to: bpf, kind: active.BPF, services: indexOf(services)}
	idle, err := isIdle(bpf, kernel, c.services)
	if err != nil {
		return err
	}

	if idle {
		if err := bpf.SetVIPs(vipsOf(services, true)); err != nil {
			return err
		}
	}

	if len(m.Access) > 0 {
		set, err := bpf.PrepareAccessRules(m.Access)
		if err == nil {
			err = set()
		}
		if err != nil {
			return fmt.Errorf("set the access rules: %w", err)
		}
	}

	final := valuesOf(datapath.DefaultTunes())
	maps.Copy(final, m.journal.Tunes)
	maps.Copy(final, valuesOf(kernel.Tunes()))
	delete(final, memoryThreshold)

	meanwhile := maps.Clone(final)
	meanwhile[sloppyTCP] = 0
	meanwhile[sloppySCTP] = 0
	if err := copyTable(kernel, bpf, services, meanwhile, idle); err != nil {
		return err
	}

	if err := c.ahead(func(c *lvs.Connection) bool { return c.Template || c.Protocol == lvs.UDP }, idle); err != nil {
		return err
	}

	if len(m.Marks) > 0 {
		if err := bpf.SetMarks(m.Marks); err != nil {
			return fmt.Errorf("set the mark rules: %w", err)
		}
	}

	if err := bpf.SetVIPs(vipsOf(services, false)); err != nil {
		return err
	}

	if err := c.rest(r); err != nil {
		return err
	}

	if err := bpf.SetTunes(tunes(final)...); err != nil {
		return err
	}

	return m.Host.Switch(active.BPF)
}

// isIdle reports whether ip_vs could get all of BPF's packets: BPF has no service, and no connection that ip_vs lacks.
func isIdle(bpf, kernel Table, services *index) (bool, error) {
	own, err := bpf.Services()
	if err != nil || len(own) > 0 {
		return false, err
	}
	missing, _, err := (&carrier{from: bpf, to: kernel, kind: active.IPVS, services: services}).missing()
	return len(missing) == 0, err
}

// toIPVS must not pass ip_vs a connection that it does not know, because the host would reset it.
// So it deletes BPF's services: new connections then go to ip_vs, while BPF drops the clients'
// packets of the old ones until ip_vs has them all.
func (m *Move) toIPVS(kernel, bpf Table, r *Result) error {
	source := kernel
	fresh := m.Host.Current() == active.BPF
	if fresh {
		source = bpf
	}

	services, err := source.Services()
	if err != nil {
		return err
	}

	c := &carrier{host: m.Host, from: bpf, to: kernel, kind: active.IPVS, services: indexOf(services)}
	if fresh {
		if err := copyTable(bpf, kernel, services, sharedTunes(bpf, kernel), true); err != nil {
			return err
		}
	}

	if err := c.ahead(func(*lvs.Connection) bool { return true }, fresh); err != nil {
		return err
	}

	if err := m.Host.Switch(active.IPVS); err != nil {
		return err
	}

	if err := m.Host.EndLeases(); err != nil { // the director renews only the leases of the current data path
		return err
	}

	if err := bpf.SetTunes(tunes(map[string]int32{expireOrphans: 0, reschedule: 0})...); err != nil {
		return err
	}

	if err := bpf.Flush(); err != nil {
		return err
	}

	if err := c.rest(r); err != nil {
		return err
	}

	return bpf.SetTunes(tunes(map[string]int32{expireOrphans: 1})...) // each entry ends at its next packet, which ip_vs gets
}

func vipsOf(services []lvs.ServiceState, standby bool) (vips []datapath.VIP) {
	seen := map[netip.Addr]bool{}
	for i := range services {
		if addr := services[i].Addr.Addr(); services[i].Mark == 0 && !seen[addr] {
			seen[addr] = true
			vips = append(vips, datapath.VIP{Addr: addr, Standby: standby})
		}
	}

	return vips
}
