package ipvs

import (
	"cmp"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A fakeKernel keeps a table by the rules of ip_vs: its errors, its order of servers, and what it forgets.
type fakeKernel struct {
	table    []lvs.ServiceState
	conns    []lvs.Connection
	limits   lvs.Timeouts
	sysctls  map[string]string
	onlyIPIP bool // as before Linux 5.2

	log    []string           // the changes
	before func(string) error // runs before each change, and can refuse it
}

func newFakeKernel() *fakeKernel {
	return &fakeKernel{limits: lvs.DefaultTimeouts, sysctls: map[string]string{"expire_nodest_conn": "0", leaveQuiescent: "0"}}
}

func (f *fakeKernel) record(format string, args ...any) error {
	change := fmt.Sprintf(format, args...)
	if f.before != nil {
		if err := f.before(change); err != nil {
			return err
		}
	}

	f.log = append(f.log, change)
	return nil
}

// String lists the services and servers in sorted order, and the settings.
func (f *fakeKernel) String() string {
	var lines []string
	for _, s := range f.table {
		lines = append(lines, s.Text()+" "+s.Scheduler)
		for _, d := range s.Destinations {
			lines = append(lines, fmt.Sprintf("%s %s=%d", s.Text(), d.Addr, d.Weight))
		}
	}

	slices.Sort(lines)
	return fmt.Sprintln(strings.Join(lines, "\n"), f.limits, f.sysctls)
}

func (f *fakeKernel) find(k lvs.ServiceKey) *lvs.ServiceState {
	if i := slices.IndexFunc(f.table, func(s lvs.ServiceState) bool { return s.ServiceKey == k }); i >= 0 {
		return &f.table[i]
	}
	return nil
}

func (f *fakeKernel) services() (all []lvs.ServiceState, _ error) {
	for i := range f.table {
		all = append(all, *clone(&f.table[i]))
	}
	return all, nil
}

func (f *fakeKernel) service(k lvs.ServiceKey) (lvs.ServiceState, error) {
	if s := f.find(k); s != nil {
		return *clone(s), nil
	}
	return lvs.ServiceState{}, lvs.ErrNoService
}

func (f *fakeKernel) putService(to lvs.Service, exists bool) error {
	s := f.find(to.ServiceKey)
	switch {
	case exists && s == nil:
		return lvs.ErrNoService
	case !exists && s != nil:
		return lvs.ErrServiceExists
	case !slices.Contains([]string{"rr", "wrr"}, to.Scheduler):
		return lvs.ErrNoScheduler
	}

	if err := f.record("service %s %s", to.Text(), to.Scheduler); err != nil {
		return err
	}

	if exists {
		s.Service = to
	} else {
		f.table = append(f.table, lvs.ServiceState{Service: to})
	}

	return nil
}

func (f *fakeKernel) deleteService(k lvs.ServiceKey) error {
	if f.find(k) == nil {
		return lvs.ErrNoService
	}
	if err := f.record("delete %s", k.Text()); err != nil {
		return err
	}

	f.table = slices.DeleteFunc(f.table, func(s lvs.ServiceState) bool { return s.ServiceKey == k })
	return nil
}

func (f *fakeKernel) putServer(k lvs.ServiceKey, d lvs.Destination, exists bool) error {
	s := f.find(k)
	i := indexOf(s, d.Addr)
	switch {
	case s == nil:
		return lvs.ErrServiceNotDefined
	case d.Weight < 0 || d.Lower > d.Upper:
		return lvs.ErrRange
	case exists && i < 0:
		return lvs.ErrNoDestination
	case !exists && i >= 0:
		return lvs.ErrDestinationExists
	case d.Addr.Addr().IsMulticast():
		return lvs.ErrInvalidDestination
	}

	if err := f.record("server %s=%d", d.Addr, d.Weight); err != nil {
		return err
	}

	d.Drain = false
	if f.onlyIPIP {
		d.TunnelType = lvs.IPIP
	}

	if exists {
		s.Destinations[i] = d
	} else {
		s.Destinations = slices.Insert(s.Destinations, 0, d)
	}

	return nil
}

func (f *fakeKernel) deleteServer(k lvs.ServiceKey, addr netip.AddrPort) error {
	s := f.find(k)
	i := indexOf(s, addr)
	if i < 0 {
		return lvs.ErrNoDestination
	}
	if err := f.record("delete %s", addr); err != nil {
		return err
	}

	s.Destinations = slices.Delete(s.Destinations, i, i+1)
	if f.sysctls["expire_nodest_conn"] != "0" {
		f.conns = slices.DeleteFunc(f.conns, func(c lvs.Connection) bool { return c.Destination == addr && c.Virtual == k.Addr })
	}

	return nil
}

func (f *fakeKernel) setTimeouts(to lvs.Timeouts) error {
	if err := f.record("timeouts"); err != nil {
		return err
	}
	f.limits = lvs.Timeouts{TCP: cmp.Or(to.TCP, f.limits.TCP), TCPFin: cmp.Or(to.TCPFin, f.limits.TCPFin), UDP: cmp.Or(to.UDP, f.limits.UDP)}
	return nil
}

func (f *fakeKernel) setting(name string) (string, error) {
	if value, ok := f.sysctls[name]; ok {
		return value, nil
	}
	return "", fs.ErrNotExist
}

func (f *fakeKernel) set(name, value string) error {
	if err := f.record("%s=%s", name, value); err != nil {
		return err
	}
	f.sysctls[name] = value
	return nil
}

func (f *fakeKernel) filter(script string) error {
	return f.record("nft with %d rules", strings.Count(script, " drop\n"))
}

func (f *fakeKernel) connections(visit func(lvs.Connection) bool) error {
	for _, c := range f.conns {
		if !visit(c) {
			break
		}
	}
	return nil
}

func (f *fakeKernel) timeouts() (lvs.Timeouts, error) { return f.limits, nil }
func (*fakeKernel) zero(*lvs.ServiceKey) error        { return nil }
func (*fakeKernel) size() (int, error)                { return 4096, nil }
func (*fakeKernel) close() error                      { return nil }
